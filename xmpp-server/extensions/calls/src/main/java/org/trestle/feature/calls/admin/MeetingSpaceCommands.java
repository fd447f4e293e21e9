package org.trestle.feature.calls.admin;

import java.text.Normalizer;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.IdnConverter;
import org.trestle.base.error.ErrorCategory;
import org.trestle.feature.calls.live.LiveCall;
import org.trestle.feature.calls.space.GuestPolicy;
import org.trestle.feature.calls.space.GuestPolicyStore;
import org.trestle.feature.calls.space.MeetingSpace;
import org.trestle.feature.calls.space.MeetingSpaceField;
import org.trestle.feature.calls.space.MeetingSpaceStore.Generate;
import org.trestle.feature.groups.Group;
import org.trestle.feature.groups.GroupStore;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.ChangeScope;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.console.PageOptions;
import org.trestle.runtime.console.ReadBarrier;
import org.trestle.runtime.console.Usage;
import org.trestle.runtime.shell.ConsoleException;

/** The {@code space} commands, which manage spaces and the guest policy. */
public final class MeetingSpaceCommands {
    private static final String FIELD_OPTIONS =
            "[--call-id ID] [--passcode PASSWORD] [--owner JID] [--owner-group GROUP] [--uri URI] [--secondary-uri URI] [--guests SWITCH] [--waiting-room SWITCH] [--admit-users SWITCH]";
    private static final String NEW_LINK = "--new-link";
    private static final int MAX_DERIVED_URI_CHARS = 64;
    private static final Map<String, MeetingSpaceField> TEXT_OPTIONS = Map.of(
            "--name", MeetingSpaceField.NAME,
            "--call-id", MeetingSpaceField.CALL_ID,
            "--passcode", MeetingSpaceField.PASSCODE,
            "--owner", MeetingSpaceField.OWNER_JID,
            "--uri", MeetingSpaceField.URI,
            "--secondary-uri", MeetingSpaceField.SECONDARY_URI);

    /** A space for display. The link is null unless secrets are shown, and the call is null unless one is live. */
    private record SpaceView(
            MeetingSpace space,
            @Nullable String link,
            @Nullable LiveCall call,
            @Nullable String ownerGroup) {
        @Nullable
        String get(MeetingSpaceField field) {
            return space.get(field);
        }

        /** Returns the call IDs of the access methods, or the UUID of one without. Returns null if there are none. */
        @Nullable
        List<String> accessMethods() {
            return space.accessMethods().isEmpty()
                    ? null
                    : space.accessMethods().stream()
                            .map(method -> method.values().getOrDefault(MeetingSpaceField.CALL_ID, method.id()))
                            .toList();
        }

        @Nullable
        String secret(MeetingSpaceField field) {
            return link == null ? null : space.get(field);
        }
    }

    private record SpacePage(List<SpaceView> spaces, int offset, int total, boolean filtered) {}

    private record PolicyView(GuestPolicy policy, String page, int spacesPerUser) {}

    private static final OutputFields<SpaceView> FIELDS = OutputFields.of(fields -> fields.with(
                    "Space", "name", OutputSchema.TEXT, view -> view.space().displayName())
            .with("ID", "id", OutputSchema.TEXT, view -> view.space().id())
            .with("URI", "uri", OutputSchema.TEXT, view -> view.get(MeetingSpaceField.URI))
            .optional(
                    "Secondary URI",
                    "secondaryUri",
                    OutputSchema.TEXT,
                    view -> view.get(MeetingSpaceField.SECONDARY_URI))
            .with("Call ID", "callId", OutputSchema.TEXT, view -> view.get(MeetingSpaceField.CALL_ID))
            .with(
                    "Has passcode",
                    "hasPasscode",
                    OutputSchema.FLAG,
                    view -> view.get(MeetingSpaceField.PASSCODE) != null)
            .optional("Passcode", "passcode", OutputSchema.TEXT, view -> view.secret(MeetingSpaceField.PASSCODE))
            .with("Owner", "owner", OutputSchema.TEXT, view -> view.get(MeetingSpaceField.OWNER_JID))
            .optional("Owning group", "ownerGroup", OutputSchema.TEXT, SpaceView::ownerGroup)
            .with(
                    "Admits guests",
                    "guests",
                    OutputSchema.FLAG,
                    view -> view.space().admitsNonMembers())
            .with(
                    "Waiting room",
                    "waitingRoom",
                    OutputSchema.FLAG,
                    view -> view.space().hasWaitingRoom())
            .optional(
                    "Users skip waiting",
                    "admitUsers",
                    OutputSchema.FLAG,
                    view -> view.space().admitsUsers() ? Boolean.TRUE : null)
            .optional(
                    "Members",
                    "members",
                    OutputSchema.list(OutputSchema.TEXT),
                    view -> view.space().members().isEmpty()
                            ? null
                            : view.space().members())
            .optional("Access methods", "accessMethods", OutputSchema.list(OutputSchema.TEXT), SpaceView::accessMethods)
            .optional("Participants", "participants", OutputSchema.NUMBER, view -> participants(view.call()))
            .optional("secret", OutputSchema.TEXT, view -> view.secret(MeetingSpaceField.SECRET))
            .optional("Join link", "link", OutputSchema.TEXT, SpaceView::link));

    private static final OutputFields<SpacePage> LIST =
            OutputFields.of(fields -> fields.with("spaces", OutputSchema.list(FIELDS), SpacePage::spaces)
                    .with("offset", OutputSchema.NUMBER, SpacePage::offset)
                    .with("total", OutputSchema.NUMBER, SpacePage::total)
                    .withText(MeetingSpaceCommands::format));

    private static final OutputFields<PolicyView> POLICY = OutputFields.of(fields -> fields.with(
                    "Join page", "page", OutputSchema.TEXT, PolicyView::page)
            .with("url", OutputSchema.TEXT, view -> view.policy().url())
            .with(
                    "Joining by call ID",
                    "callIds",
                    OutputSchema.FLAG,
                    view -> view.policy().allowsIdEntry() && view.policy().resolveCoSpaceCallIds())
            .with(
                    "Joining by link",
                    "links",
                    OutputSchema.FLAG,
                    view -> view.policy().allowWeblinkAccess())
            .with(
                    "Sign-in offered",
                    "signIn",
                    OutputSchema.FLAG,
                    view -> view.policy().showSignIn())
            .with("Spaces per user", "spacesPerUser", OutputSchema.NUMBER, PolicyView::spacesPerUser));

    private final MeetingSpaceAndCallStores services;

    public MeetingSpaceCommands(MeetingSpaceAndCallStores services) {
        this.services = services;
    }

    public static List<CommandDefinition<MeetingSpaceCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.transaction(
                        "space add",
                        "<name> " + FIELD_OPTIONS,
                        "adds a space, and prints its join link; it gets a random passcode unless you give one, or none",
                        FIELDS,
                        MeetingSpaceCommands::add),
                CommandDefinition.readOnly(
                        "space list",
                        "[--search TEXT] [--limit COUNT] [--offset COUNT] [--show-secrets]",
                        "lists the spaces; --search: a part of the name, call ID, URI or owner",
                        LIST,
                        MeetingSpaceCommands::list),
                CommandDefinition.changing(
                        ChangeScope.Fixed.NOTHING,
                        CommandDefinition.change(
                                "space show",
                                "<space>",
                                "shows a space, given by name, call ID or URI, with its passcode and join link",
                                FIELDS,
                                MeetingSpaceCommands::show)),
                CommandDefinition.change(
                        "space set",
                        "<space> [--name NAME] " + FIELD_OPTIONS + " [--new-link]",
                        "changes a space; the value none unsets a field, and --new-link replaces the join link and the passcode, and ends their admissions",
                        FIELDS,
                        MeetingSpaceCommands::set),
                CommandDefinition.change(
                        "space del", "<space>", "deletes a space and ends its call", MeetingSpaceCommands::del),
                CommandDefinition.readOnly(
                        "space policy", "", "shows how guests may join spaces", POLICY, MeetingSpaceCommands::policy),
                CommandDefinition.change(
                        "space policy set",
                        "[--url URL] [--call-ids SWITCH] [--links SWITCH] [--sign-in SWITCH] [--spaces-per-user COUNT]",
                        "sets the address in join links, the ways of joining, and how many spaces a user may create",
                        POLICY,
                        MeetingSpaceCommands::setPolicy));
    }

    private static @Nullable Integer participants(@Nullable LiveCall call) {
        return call == null ? null : call.members().size();
    }

    private SpaceView add(ConsoleRequest request) throws ConsoleException {
        String name = request.argument(0);
        if (name.isBlank()) {
            throw new ConsoleException("the name of the space is empty; nothing was changed");
        }
        Map<MeetingSpaceField, String> values = values(request);
        values.put(MeetingSpaceField.NAME, name);
        if (!request.has("--uri")) {
            String uri = derivedUri(name);
            if (uri.isEmpty() && !request.has("--call-id")) {
                refuseRepetition(name);
            }
            values.put(MeetingSpaceField.URI, uri);
        }
        Generate generate = new Generate(!values.containsKey(MeetingSpaceField.CALL_ID), false);
        values.putIfAbsent(MeetingSpaceField.PASSCODE, services.spaces().firstPasscode());
        MeetingSpace space =
                Await.appliedEverywhere(services.cluster(), services.spaces().add(values, generate));
        if (!request.batch() && services.calls().hosts().available().isEmpty()) {
            request.progress("no call bridge is connected, so nobody can join yet; see \"trestle bridge status\"");
        }
        if (!request.batch()
                && space.get(MeetingSpaceField.OWNER_JID) == null
                && space.get(MeetingSpaceField.OWNER_GROUP) == null) {
            request.progress(
                    "the space has no owner, so nobody can moderate its calls; name one with \"trestle space set "
                            + space.joinId() + " --owner JID\"");
        }
        return view(space, true);
    }

    /** Derives a URI from a name. It is empty if the name has no Latin letters or digits, or if the URI is in use. */
    private String derivedUri(String name) {
        String uri = Normalizer.normalize(name, Normalizer.Form.NFKD)
                .replaceAll("\\p{M}", "")
                .toLowerCase(Locale.ROOT)
                .replaceAll("[^a-z0-9]+", ".")
                .replaceAll("^\\.|\\.$", "");
        return uri.length() <= MAX_DERIVED_URI_CHARS && services.spaces().findByUri(uri) == null ? uri : "";
    }

    /** Refuses the second run of a command that has no unique address with which it would conflict. */
    private void refuseRepetition(String name) throws ConsoleException {
        for (MeetingSpace other : services.spaces().list()) {
            if (other.get(MeetingSpaceField.PERSONAL) == null
                    && name.strip().equalsIgnoreCase(other.get(MeetingSpaceField.NAME))) {
                throw new ConsoleException(
                        ErrorCategory.CONFLICT,
                        "a space with this name exists already (\"space show " + other.joinId()
                                + "\"); give --uri or --call-id to add another; nothing was changed");
            }
        }
    }

    private SpacePage list(ConsoleRequest request) throws ConsoleException {
        String search = PageOptions.search(request).toLowerCase(Locale.ROOT);
        int offset = PageOptions.offset(request);
        int limit = PageOptions.limit(request, Integer.MAX_VALUE, Integer.MAX_VALUE);
        ReadBarrier.await(services.cluster(), request);
        List<MeetingSpace> matches = services.spaces().list().stream()
                .map(space -> space.shownTo(request.maySeeSecrets()))
                .filter(space -> search.isEmpty() || matches(space, search))
                .toList();
        List<SpaceView> page = matches.stream()
                .skip(offset)
                .limit(limit)
                .map(space -> view(space, request.has(Usage.SHOW_SECRETS)))
                .toList();
        return new SpacePage(page, offset, matches.size(), offset > 0 || !search.isEmpty());
    }

    /**
     * Returns whether the space's name, call ID, URI or owner contains the search text. The passcode and link secret
     * are not searched, because a read-only account could otherwise guess them.
     */
    private static boolean matches(MeetingSpace space, String search) {
        return Stream.of(
                        MeetingSpaceField.NAME,
                        MeetingSpaceField.CALL_ID,
                        MeetingSpaceField.URI,
                        MeetingSpaceField.OWNER_JID)
                .map(space::get)
                .anyMatch(
                        value -> value != null && value.toLowerCase(Locale.ROOT).contains(search));
    }

    private static String format(SpacePage page) {
        String none = page.filtered() ? "no spaces match" : "no spaces; add one with \"space add <name>\"";
        return OutputFields.blocks("spaces", FIELDS, none).text(page.spaces())
                + PageOptions.continuation(page.offset(), page.spaces().size(), page.total());
    }

    private SpaceView show(ConsoleRequest request) throws ConsoleException {
        ReadBarrier.await(services.cluster(), request);
        return view(services.resolve(request), true);
    }

    private SpaceView set(ConsoleRequest request) throws ConsoleException {
        MeetingSpace space = services.resolve(request);
        Map<MeetingSpaceField, String> changes = values(request);
        if (changes.isEmpty() && !request.has(NEW_LINK)) {
            throw new ConsoleException("no option says what to change; \"space set --help\" lists them");
        }
        Generate generate = new Generate(false, request.has(NEW_LINK));
        return view(
                Await.appliedEverywhere(services.cluster(), services.spaces().change(space.id(), changes, generate)),
                true);
    }

    private Confirmation del(ConsoleRequest request) throws ConsoleException {
        MeetingSpace space = services.resolve(request);
        Await.appliedEverywhere(services.cluster(), services.spaces().delete(space.id()));
        return Confirmation.of("space " + space.displayName() + " deleted");
    }

    private PolicyView policy(ConsoleRequest request) {
        ReadBarrier.await(services.cluster(), request);
        return new PolicyView(
                services.policy().get(),
                services.links().page(),
                services.policy().spacesPerUser());
    }

    private PolicyView setPolicy(ConsoleRequest request) throws ConsoleException {
        Map<String, String> changes = new HashMap<>();
        String url = request.option("--url");
        if (url != null) {
            changes.put(GuestPolicy.URL, IdnConverter.url(orEmpty(url)));
        }
        if (request.has("--call-ids")) {
            changes.put(GuestPolicy.ID_ENTRY_MODE, request.isOn("--call-ids") ? "secure" : "disabled");
            changes.put(GuestPolicy.RESOLVE_CALL_IDS, "true");
        }
        if (request.has("--links")) {
            changes.put(GuestPolicy.ALLOW_WEBLINK_ACCESS, String.valueOf(request.isOn("--links")));
        }
        if (request.has("--sign-in")) {
            changes.put(GuestPolicy.SHOW_SIGN_IN, String.valueOf(request.isOn("--sign-in")));
        }
        Integer quota = spacesPerUser(request);
        if (changes.isEmpty() && quota == null) {
            throw new ConsoleException("no option says what to change; \"space policy set --help\" lists them");
        }
        GuestPolicy policy =
                Await.appliedEverywhere(services.cluster(), services.policy().change(changes, quota));
        return new PolicyView(policy, services.links().page(), services.policy().spacesPerUser());
    }

    private static @Nullable Integer spacesPerUser(ConsoleRequest request) throws ConsoleException {
        String count = request.option("--spaces-per-user");
        if (count == null) {
            return null;
        }
        if (!count.matches("[0-9]{1,3}") || Integer.parseInt(count) > GuestPolicyStore.MAX_SPACES_PER_USER) {
            throw new ConsoleException("--spaces-per-user must be a number from 0 to "
                    + GuestPolicyStore.MAX_SPACES_PER_USER + "; nothing was changed");
        }
        return Integer.valueOf(count);
    }

    private Map<MeetingSpaceField, String> values(ConsoleRequest request) throws ConsoleException {
        Map<MeetingSpaceField, String> values = new EnumMap<>(MeetingSpaceField.class);
        TEXT_OPTIONS.forEach((option, field) -> {
            String value = request.option(option);
            if (value != null) {
                values.put(field, orEmpty(value));
            }
        });
        String group = request.option("--owner-group");
        if (group != null) {
            values.put(
                    MeetingSpaceField.OWNER_GROUP,
                    orEmpty(group).isEmpty()
                            ? ""
                            : new GroupStore(services.cluster()).require(group).id());
        }
        if (request.has("--guests")) {
            values.put(MeetingSpaceField.NON_MEMBER_ACCESS, String.valueOf(request.isOn("--guests")));
        }
        if (request.has("--waiting-room")) {
            boolean on = request.isOn("--waiting-room");
            values.put(MeetingSpaceField.WAITING_ROOM, on ? "true" : "");
        }
        if (request.has("--admit-users")) {
            boolean on = request.isOn("--admit-users");
            values.put(MeetingSpaceField.ADMIT_USERS, on ? "true" : "");
        }
        return values;
    }

    private static String orEmpty(String value) {
        return value.equalsIgnoreCase("none") ? "" : value;
    }

    private SpaceView view(MeetingSpace space, boolean secrets) {
        String groupId = space.get(MeetingSpaceField.OWNER_GROUP);
        Group group = groupId == null ? null : new GroupStore(services.cluster()).byId(groupId);
        return new SpaceView(
                space,
                secrets ? services.links().link(space) : null,
                services.calls().inSpace(space.id()),
                group == null ? null : group.qualifiedName());
    }
}
