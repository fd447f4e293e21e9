package org.trestle.feature.calls.admin;

import static org.trestle.admin.capability.SettingType.ACCOUNT;
import static org.trestle.admin.capability.SettingType.FILE;
import static org.trestle.admin.capability.SettingType.FLAG;
import static org.trestle.admin.capability.SettingType.SECRET;
import static org.trestle.admin.capability.SettingType.number;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.capability.NodeContext;
import org.trestle.admin.capability.SettingType;
import org.trestle.admin.capability.SettingType.Trait;
import org.trestle.admin.capability.SettingsSection;
import org.trestle.admin.capability.SettingsSection.Draft;
import org.trestle.admin.capability.SettingsSection.Stage;
import org.trestle.admin.capability.SettingsSection.View;
import org.trestle.base.address.IdnConverter;
import org.trestle.feature.calls.space.GuestPolicy;
import org.trestle.feature.calls.space.GuestPolicyStore;
import org.trestle.feature.calls.space.JoinPageImage;
import org.trestle.feature.calls.space.JoinPageImageStore;
import org.trestle.feature.calls.space.MeetingSpace;
import org.trestle.feature.calls.space.MeetingSpaceField;
import org.trestle.feature.calls.space.MeetingSpaceStore;
import org.trestle.feature.calls.space.SpaceAccessEditor;
import org.trestle.feature.groups.Group;
import org.trestle.feature.groups.GroupSections;
import org.trestle.feature.groups.GroupStore;
import org.trestle.runtime.shell.ConsoleException;

/** Declares the spaces in the settings file, except those that users have created, and the policy and pictures for guests. */
final class SpaceSections {

    /** Begins the name of a space that has no URI. */
    private static final String BY_CALL_ID = "call-id:";

    private record StoredSpace(MeetingSpace space, @Nullable Group owners) {}

    private SpaceSections() {}

    static List<SettingsSection<?>> all() {
        return List.of(policy(), branding(), spaces());
    }

    private static SettingsSection<?> policy() {
        return SettingsSection.<GuestPolicyStore>single(
                        "space-policy",
                        node -> new GuestPolicyStore(node.cluster().tables()))
                .storedIn("guest-policy")
                .field(
                        "url",
                        SettingType.of(
                                        "URL",
                                        text -> Objects.requireNonNullElse(
                                                GuestPolicy.of(Map.of(GuestPolicy.URL, IdnConverter.url(text)))
                                                        .url(),
                                                ""))
                                .orNone(),
                        policy -> policy.get().url())
                .field(
                        "call-ids",
                        FLAG,
                        policy -> policy.get().allowsIdEntry() && policy.get().resolveCoSpaceCallIds())
                .field("links", FLAG, policy -> policy.get().allowWeblinkAccess())
                .field("sign-in", FLAG, policy -> policy.get().showSignIn())
                .field(
                        "spaces-per-user",
                        number(0, GuestPolicyStore.MAX_SPACES_PER_USER),
                        GuestPolicyStore::spacesPerUser)
                .change("space policy set");
    }

    private static SettingsSection<?> branding() {
        SettingsSection<JoinPageImageStore> branding = SettingsSection.single(
                "space-branding", node -> new JoinPageImageStore(node.cluster().tables()));
        for (JoinPageImage image : JoinPageImage.values()) {
            SettingType picture = FILE.unsetBy("").parsedBy(content -> {
                image.typeOf(SettingType.bytes(content));
                return content;
            });
            branding.field(
                            image.id(),
                            picture,
                            images -> Optional.ofNullable(images.get(image))
                                    .map(stored -> SettingType.content(stored.content()))
                                    .orElse(null))
                    .change("space branding del " + image.id())
                    .when(image.id(), "")
                    .change("space branding set " + image.id() + " <" + image.id() + ">");
        }
        return branding.storedIn("join-page-images");
    }

    private static SettingsSection<?> spaces() {
        return SettingsSection.named("spaces", SettingType.of("URI", SpaceSections::parseName), SpaceSections::spacesOf)
                .inStage(Stage.MEMBERSHIPS)
                .storedIn("spaces", "space-addresses")
                .field(
                        "name",
                        typeOf(MeetingSpaceField.NAME).with(Trait.PROSE),
                        each -> each.space().get(MeetingSpaceField.NAME))
                .field(
                        "call-id",
                        typeOf(MeetingSpaceField.CALL_ID).with(Trait.UNIQUE),
                        each -> each.space().get(MeetingSpaceField.CALL_ID))
                .field(
                        "secondary-uri",
                        typeOf(MeetingSpaceField.SECONDARY_URI).with(Trait.UNIQUE),
                        each -> each.space().get(MeetingSpaceField.SECONDARY_URI))
                .field(
                        "passcode",
                        SECRET.parsedBy(MeetingSpaceField.PASSCODE::validate)
                                .with(Trait.PIN)
                                .orNone(),
                        each -> each.space().get(MeetingSpaceField.PASSCODE))
                .field("owner", ACCOUNT.orNone(), each -> each.space().get(MeetingSpaceField.OWNER_JID))
                .field(
                        "owner-group",
                        GroupSections.GROUP.parsedBy(String::strip).orNone(),
                        each -> each.owners() == null ? null : each.owners().qualifiedName())
                .field("guests", FLAG, each -> each.space().admitsNonMembers())
                .field("waiting-room", FLAG, each -> each.space().hasWaitingRoom())
                .field("admit-users", FLAG, each -> each.space().admitsUsers())
                .fallback("name", Draft::name)
                .fallback("call-id", space -> callIdIn(space.name()))
                .fallback(
                        "uri",
                        space -> space.name().startsWith(BY_CALL_ID)
                                ? "none"
                                : typeOf(MeetingSpaceField.URI).literal(space.name()))
                .fallback("id", SpaceSections::idOf)
                .check(SpaceSections::checkOwner)
                .check(SpaceSections::checkAddresses)
                .add("space add <name> --uri=<uri>")
                .change("space set <id>")
                .remove("space del <id>")
                .identifiedBy(each -> each.space().id())
                .sparing(each -> each.space().get(MeetingSpaceField.BOOKED) != null)
                .withAccess(access -> access.grant("owner", null)
                        .grant("owner-group", null)
                        .grant("admit-users", false)
                        .secretIf(each -> !each.space().openCallIds().isEmpty())
                        .mayBeReplacedIf(each -> SpaceAccessEditor.mayHaveGeneratedPasscode(each.space())));
    }

    private static SettingType typeOf(MeetingSpaceField field) {
        return SettingType.of("text", field::validate).orNone();
    }

    private static String parseName(String name) {
        return callIdIn(name).isBlank()
                ? MeetingSpaceField.URI.validate(name)
                : BY_CALL_ID + MeetingSpaceField.CALL_ID.validate(callIdIn(name));
    }

    private static String callIdIn(String name) {
        return name.startsWith(BY_CALL_ID) ? name.substring(BY_CALL_ID.length()) : "";
    }

    private static String idOf(Draft<StoredSpace> entry) {
        StoredSpace stored = entry.stored();
        return stored == null ? "" : stored.space().id();
    }

    /** Returns the name of a space in the file, or null if the space belongs to a user or has no address. */
    private static @Nullable String nameOf(MeetingSpace space) {
        if (space.get(MeetingSpaceField.PERSONAL) != null) {
            return null;
        }
        String uri = space.get(MeetingSpaceField.URI);
        String callId = space.get(MeetingSpaceField.CALL_ID);
        return uri != null || callId == null ? uri : BY_CALL_ID + callId;
    }

    private static MeetingSpaceStore store(NodeContext node) {
        return new MeetingSpaceStore(node.cluster().tables(), node.random());
    }

    private static @Nullable MeetingSpace holderOf(NodeContext node, String name) {
        return name.startsWith(BY_CALL_ID)
                ? store(node).findByCallId(callIdIn(name))
                : store(node).findByUri(name);
    }

    private static View<StoredSpace> spacesOf(NodeContext node) {
        return new View<>(
                () -> store(node).list().stream()
                        .flatMap(space -> Stream.ofNullable(nameOf(space)))
                        .toList(),
                name -> {
                    MeetingSpace space = holderOf(node, name);
                    if (space == null || !name.equals(nameOf(space))) {
                        return null;
                    }
                    String group = space.get(MeetingSpaceField.OWNER_GROUP);
                    return new StoredSpace(space, group == null ? null : new GroupStore(node.cluster()).byId(group));
                });
    }

    private static void checkOwner(Draft<StoredSpace> space) throws ConsoleException {
        String group = space.text("owner-group");
        // A name with @ is a group from LDAP, which the file cannot declare.
        if (!group.isEmpty() && !group.contains("@") && !space.exists("groups", group)) {
            throw new ConsoleException("add " + group + " to the section groups, or correct the name");
        }
        // A dismissal can leave a waiting room without an owner, which must not block other changes.
        StoredSpace stored = space.stored();
        boolean orphaned = stored != null
                && stored.space().hasWaitingRoom()
                && stored.owners() == null
                && stored.space().get(MeetingSpaceField.OWNER_JID) == null;
        if (!orphaned
                && space.text("waiting-room").equals("true")
                && space.text("owner").isEmpty()
                && group.isEmpty()) {
            throw new ConsoleException("a waiting room needs an owner or an owner-group, who admits the guests");
        }
    }

    private static void checkAddresses(Draft<StoredSpace> space) throws ConsoleException {
        String byCallId = BY_CALL_ID + space.text("call-id");
        if (space.name().startsWith(BY_CALL_ID)
                && space.gives("call-id")
                && !space.name().equals(byCallId)) {
            throw new ConsoleException("the name has another call ID than the field");
        }
        for (String address : List.of(space.name(), byCallId, space.text("secondary-uri"))) {
            MeetingSpace holder = holderOf(space.node(), address);
            if (holder != null && !holder.id().equals(idOf(space))) {
                throw new ConsoleException("another space has the address " + address
                        + "; change it first with \"space set " + holder.joinId() + "\"");
            }
            if (!address.equals(space.name()) && space.declares("spaces", address)) {
                throw new ConsoleException("another space in the file has the address " + address);
            }
        }
    }
}
