package org.trestle;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.lang.ArchCondition;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.lang.ConditionEvents;
import com.tngtech.archunit.lang.SimpleConditionEvent;
import java.util.List;
import java.util.Set;

/**
 * Confines the replicated tables to the storage classes of each feature, so that a feature's data can move to another store without
 * changing its protocol code. A storage class is named {@code *Store} or, for imports, {@code *ImportExport}, or is in one of the {@link #STORAGE_PACKAGES}. Further classes
 * are listed by name; the lists are meant to shrink.
 */
public final class FeatureStorageRule {
    private static final String FEATURES = "org.trestle.xmpp.feature.";

    private static final Set<String> TABLE_TYPES =
            Set.of("org.trestle.cluster.api.Tables", "org.trestle.cluster.api.Row");
    private static final String CHANGE = "org.trestle.cluster.api.Change";

    private static final List<String> STORAGE_PACKAGES = List.of("muc.store.", "muc.maintenance.");

    /** The other classes that read or watch tables, decode rows, or commit changes. */
    private static final Set<String> USE_TABLES = Set.of(
            "admin.NoticeCommands",
            "blocking.BlockList",
            "blocking.BlockListCache",
            "blocking.BlockListNotifier",
            "blocking.BlockListWriter",
            "blocking.BlockingFeature",
            "contact.ContactFeature",
            "jitsi.JitsiFeature",
            "jitsi.JitsiInstallation",
            "jitsi.JitsiInstallations",
            "jitsi.MeetingData",
            "jitsi.MeetingRules",
            "jitsi.token.TokenMechanisms",
            "jitsi.token.TokenSettings",
            "last.LastActivityRecorder",
            "muc.Rooms",
            "muc.commit.RoomCommitter",
            "muc.delivery.RoomBroadcaster",
            "muc.model.Occupant",
            "muc.model.Room",
            "muc.model.RoomEvent",
            "muc.vcard.RoomVCardHandler",
            "offline.OfflineDelivery",
            "offline.OfflineFeature",
            "register.RegisterFeature",
            "roster.DeletedRosterHandler",
            "roster.RosterFeature",
            "roster.RosterImport",
            "roster.RosterNotifier",
            "roster.SubscriptionCleaner");

    /** The classes that only describe writes, which another class commits. */
    private static final Set<String> BUILD_CHANGES = Set.of(
            "ArchivedOfflineMessageSink",
            "jitsi.JsonMeetingData",
            "jitsi.avmoderation.AvModerationService",
            "jitsi.lobby.LobbyAdmissionRules",
            "jitsi.metadata.RoomMetadataService",
            "muc.model.RoomRules",
            "muc.protocol.RoomAdminHandler",
            "muc.protocol.RoomFormDispatcher",
            "muc.protocol.RoomIqHandler",
            "muc.protocol.RoomMessageHandler",
            "muc.protocol.RoomOwnerHandler",
            "muc.protocol.RoomPresenceHandler",
            "muc.protocol.RoomQuery",
            "muc.protocol.RoomRegistrationHandler",
            "muc.protocol.VoiceRequestHandler");

    private FeatureStorageRule() {}

    public static ArchRule tablesOnlyInStorageClasses() {
        return classes()
                .that()
                .resideInAPackage(FEATURES + ".")
                .should(new ArchCondition<>("use tables only in storage classes") {
                    @Override
                    public void check(JavaClass type, ConditionEvents events) {
                        String name = outermost(type).substring(FEATURES.length());
                        if (name.endsWith("Store")
                                || name.endsWith("ImportExport")
                                || USE_TABLES.contains(name)
                                || STORAGE_PACKAGES.stream().anyMatch(name::startsWith)) {
                            return;
                        }
                        type.getDirectDependenciesFromSelf().forEach(dependency -> {
                            String target = outermost(dependency.getTargetClass());
                            if (TABLE_TYPES.contains(target)
                                    || (target.equals(CHANGE) && !BUILD_CHANGES.contains(name))) {
                                events.add(SimpleConditionEvent.violated(
                                        type, dependency.getDescription() + "; move this into a class named *Store"));
                            }
                        });
                    }
                });
    }

    private static String outermost(JavaClass type) {
        String name = type.getName();
        int nested = name.indexOf('$');
        return nested < 0 ? name : name.substring(0, nested);
    }
}
