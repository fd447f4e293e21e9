package org.trestle.feature.muc.admin;

import static org.trestle.cluster.api.TableKind.CONFIGURATION;
import static org.trestle.cluster.api.TableKind.DURABLE_STATE;

import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.StoredSecret;
import org.trestle.feature.muc.MucFeature;
import org.trestle.feature.muc.RoomOperatorActions;
import org.trestle.feature.muc.archive.ArchiveFeature;
import org.trestle.feature.muc.invitation.InvitationFeature;
import org.trestle.feature.muc.maintenance.RoomAccess;
import org.trestle.feature.muc.maintenance.RoomBackupRules;
import org.trestle.feature.muc.model.Room;
import org.trestle.feature.muc.moderation.ModerationFeature;
import org.trestle.feature.muc.selfping.SelfPingFeature;
import org.trestle.feature.muc.store.RoomLimits;
import org.trestle.feature.muc.vcard.VCardFeature;
import org.trestle.runtime.console.DataLossGuard;

/** Declares multi-user chat (XEP-0045) and its extensions. */
public final class RoomsCapability {
    private RoomsCapability() {}

    /**
     * @param storedData estimates what the deletion of a room would lose
     * @param rooms supplies the rooms of this node, or null while XMPP is not running
     */
    public record Parts(DataLossGuard.OwnerEstimator storedData, Supplier<@Nullable RoomOperatorActions> rooms) {}

    /** @param affiliations omits the affiliations that another capability maintains */
    public static Capability<Parts> declaration(RoomSections.OwnAffiliations affiliations) {
        return Capability.builder(Parts.class)
                .feature(MucFeature::new)
                .featureAfter(MucFeature.class, SelfPingFeature::new)
                .featureAfter(MucFeature.class, InvitationFeature::new)
                .featureAfter(MucFeature.class, VCardFeature::new)
                .featureAfter(MucFeature.class, ArchiveFeature::new)
                .featureAfter(MucFeature.class, ModerationFeature::new)
                .commands(
                        "xmpp muc",
                        MucServiceCommands::definitions,
                        node -> new MucServiceCommands(node.cluster(), node.settings()))
                .commands(
                        "xmpp room",
                        RoomAdminCommands::definitions,
                        (node, parts) -> new RoomAdminCommands(node.cluster(), parts.storedData()))
                .commands(
                        "xmpp room",
                        RoomCreationCommands::definitions,
                        node -> new RoomCreationCommands(node.cluster()))
                .commands(
                        "xmpp room",
                        RoomModerationCommands::definitions,
                        (node, parts) -> new RoomModerationCommands(
                                node.cluster(), node.accounts(), parts.storedData(), parts.rooms()))
                .helpAfter("xmpp reach")
                .settings(() -> RoomSections.all(affiliations))
                // The declared kind applies only to the rows of persistent rooms. All rows of a temporary room count
                // as LIVE_STATE.
                .table("room-services", CONFIGURATION)
                .table("rooms", CONFIGURATION)
                .table("of-room.names", CONFIGURATION)
                .table("of-room.ban-reasons", CONFIGURATION)
                .table("of-room.vcard", CONFIGURATION)
                .table("of-room.creator", CONFIGURATION)
                .table("room-events", DURABLE_STATE)
                .liveTable("room-occupants", "An occupant is a session. The affiliations and bans of a room are saved.")
                .backupRule(new RoomBackupRules.PersistentRooms())
                .backupRule(new RoomBackupRules.History())
                .backupRule(new RoomBackupRules.Affiliations())
                .dependentData(new RoomBackupRules.History())
                .secret(StoredSecret.of("room-passwords", "ask the owners of rooms to change them", "rooms")
                        .inRows(row -> !Room.decode(row).config().password().isEmpty()))
                .access(RoomAccess::grantsOf, "rooms", "of-room.names")
                .limits(() -> List.of(
                        RoomLimits.ROOMS_ANONYMOUS,
                        RoomLimits.ROOMS_MEETINGS,
                        RoomLimits.ROOMS_ACCOUNTS,
                        RoomLimits.ROOMS_RESERVED,
                        RoomLimits.ROOM_REQUESTS,
                        RoomLimits.ROOM_ARCHIVE_QUERIES,
                        RoomLimits.ROOM_JOINS,
                        RoomLimits.LARGE_ROOM_STANZA_BYTES))
                .build();
    }
}
