package org.trestle.feature.muc.admin;

import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.settings.ClusterWideSettingsStore;
import org.trestle.auth.accounts.Accounts;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.error.FailureCauses;
import org.trestle.base.prep.CredentialNormalizer;
import org.trestle.cluster.api.Cluster;
import org.trestle.feature.domains.MucServiceDomains;
import org.trestle.feature.muc.RoomOperatorActions;
import org.trestle.feature.muc.maintenance.OperatorRoomAdministration;
import org.trestle.feature.muc.model.Affiliation;
import org.trestle.feature.muc.model.RoomConfig;
import org.trestle.feature.muc.model.RoomException;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.DataLoss;
import org.trestle.runtime.console.DataLossGuard;
import org.trestle.runtime.console.PageOptions;
import org.trestle.runtime.shell.ConsoleException;

/** The {@code xmpp room} commands that act as an owner: they create and configure rooms, change affiliations and send messages. */
public final class RoomModerationCommands {
    private static final int MAX_REASON_CHARS = 1_000;
    private static final int MAX_MESSAGE_CHARS = 10_000;
    static final int MAX_SETTING_CHARS = 2_000;
    private static final String SETTINGS =
            "[--name TEXT] [--description TEXT] [--public SWITCH] [--members-only SWITCH] [--moderated SWITCH] "
                    + "[--non-anonymous SWITCH] [--archive SWITCH] [--history COUNT] [--max-occupants COUNT]";

    private final Cluster cluster;
    private final Accounts accounts;
    private final DataLossGuard.OwnerEstimator store;
    private final ClusterWideSettingsStore settings;
    private final Supplier<@Nullable RoomOperatorActions> rooms;

    /** @param rooms supplies null while XMPP is not running on this node */
    public RoomModerationCommands(
            Cluster cluster,
            Accounts accounts,
            DataLossGuard.OwnerEstimator store,
            Supplier<@Nullable RoomOperatorActions> rooms) {
        this.store = store;
        this.accounts = accounts;
        this.settings = new ClusterWideSettingsStore(cluster.tables());
        this.cluster = cluster;
        this.rooms = rooms;
    }

    public static List<CommandDefinition<RoomModerationCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.change(
                        "xmpp room create",
                        "<room> [--owner JID] " + SETTINGS,
                        "creates a persistent room; a switch is on or off, and other settings are the defaults of new rooms",
                        RoomModerationCommands::create),
                CommandDefinition.change(
                        "xmpp room set",
                        "<room> [--persistent SWITCH] " + SETTINGS,
                        "changes these settings of a room and notifies its occupants; --max-occupants 0 removes the room's own limit",
                        RoomModerationCommands::configure),
                CommandDefinition.change(
                        "xmpp room affiliate",
                        "<room> <jid>|<domain> <affiliation> [--reason TEXT]",
                        "makes a user an owner, admin, member or outcast of a room, or none of these; a domain can be an outcast",
                        RoomModerationCommands::affiliate),
                CommandDefinition.change(
                        "xmpp room send",
                        "<room> <text>",
                        "sends a message from the room itself to its occupants, its history and its archive",
                        RoomModerationCommands::send));
    }

    private Confirmation create(ConsoleRequest request) throws ConsoleException {
        BareJid room = RoomAdminCommands.room(request);
        Map<String, String> fields = formFields(request);
        RoomOperatorActions actions = actions();
        if (!MucServiceDomains.all(cluster.tables(), settings.domainNames()).contains(room.domain())) {
            throw new ConsoleException(
                    ErrorCategory.MISSING,
                    room.domain() + " hosts no rooms; \"xmpp muc list\" shows the domains that do");
        }
        String typed = request.option("--owner");
        BareJid owner = typed != null && Jid.parse(typed) instanceof BareJid user ? user : null;
        if (typed != null && (owner == null || isUnknownAccount(owner))) {
            throw new ConsoleException(
                    ErrorCategory.MISSING,
                    "there is no account " + CredentialNormalizer.shortened(typed) + "; nothing was changed");
        }
        await(room, actions.create(room, owner, fields));
        return Confirmation.of("the room " + room + " was created"
                + (owner == null
                        ? " without an owner; \"xmpp room affiliate\" and \"xmpp group room add\" add one"
                        : ", and " + owner + " owns it"));
    }

    private Confirmation configure(ConsoleRequest request) throws ConsoleException {
        BareJid room = RoomAdminCommands.room(request);
        Map<String, String> fields = formFields(request);
        if (fields.isEmpty()) {
            throw new ConsoleException("name at least one setting, such as --members-only on");
        }
        if (request.has("--persistent") && !request.isOn("--persistent")) {
            requireNoArchive(room);
        }
        await(room, actions().configure(room, fields));
        return Confirmation.of("the settings of " + room + " were changed");
    }

    /** A room that becomes temporary is deleted with its archive when its last occupant leaves. */
    private void requireNoArchive(BareJid room) throws ConsoleException {
        Await.done(cluster.tables().barrier(), Await.CHANGE_TIMEOUT);
        OperatorRoomAdministration.Details details = new OperatorRoomAdministration(cluster.tables()).describe(room);
        DataLoss loss =
                details != null && details.summary().persistent() ? store.storedDataOf(room.toString()) : DataLoss.NONE;
        if (!loss.isEmpty()) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    "a temporary room ends with its last occupant, which would permanently delete " + loss.describe()
                            + ". Nothing was changed; if that is intended, first run \"xmpp store erase " + room
                            + " --force\"");
        }
    }

    /** Translates the options into the fields of an owner's configuration form. */
    private static Map<String, String> formFields(ConsoleRequest request) throws ConsoleException {
        Map<String, String> fields = new HashMap<>();
        for (Map.Entry<String, String> option : request.options().entrySet()) {
            String name = option.getKey();
            switch (name) {
                case "--name" -> fields.put("roomname", text(name, option.getValue(), MAX_SETTING_CHARS));
                case "--description" -> fields.put("roomdesc", text(name, option.getValue(), MAX_SETTING_CHARS));
                case "--persistent" -> fields.put("persistentroom", Boolean.toString(request.isOn(name)));
                case "--public" -> fields.put("publicroom", Boolean.toString(request.isOn(name)));
                case "--members-only" -> fields.put("membersonly", Boolean.toString(request.isOn(name)));
                case "--moderated" -> fields.put("moderatedroom", Boolean.toString(request.isOn(name)));
                case "--archive" -> fields.put("enablearchiving", Boolean.toString(request.isOn(name)));
                case "--non-anonymous" -> fields.put("whois", request.isOn(name) ? "anyone" : "moderators");
                case "--history" ->
                    fields.put(
                            "historylength",
                            Integer.toString(
                                    PageOptions.number(name, option.getValue(), 0, RoomConfig.MAX_HISTORY_MESSAGES)));
                case "--max-occupants" ->
                    fields.put("maxusers", Integer.toString(PageOptions.number(name, option.getValue(), 0, 1_000_000)));
                default -> {}
            }
        }
        return fields;
    }

    private boolean isUnknownAccount(Jid user) {
        return user.local() != null
                && settings.domainNames().contains(user.domain())
                && !accounts.exists(user.toString());
    }

    private Confirmation affiliate(ConsoleRequest request) throws ConsoleException {
        BareJid room = RoomAdminCommands.room(request);
        Jid user = Jid.parse(request.argument(1));
        Affiliation affiliation = Affiliation.of(request.argument(2).toLowerCase(Locale.ROOT));
        if (affiliation == null) {
            throw new ConsoleException("\"" + request.argument(2)
                    + "\" is not one of owner, admin, member, outcast and none; nothing was changed");
        }
        if (user == null
                || user.resource() != null
                || (user.local() == null && affiliation.atLeast(Affiliation.MEMBER))) {
            throw new ConsoleException("\"" + request.argument(1)
                    + "\" is not the address of a user, such as alice@example.com; nothing was changed");
        }
        String reason = text("--reason", Objects.requireNonNullElse(request.option("--reason"), ""), MAX_REASON_CHARS);
        await(room, actions().affiliate(room, user, affiliation, reason));
        boolean unknown = isUnknownAccount(user);
        return Confirmation.of("the affiliation of " + (user.local() == null ? "the domain " : "") + user + " with "
                + room + " is " + affiliation.value()
                + (unknown
                        ? "; there is no such account at present, and \"xmpp room show " + room
                                + "\" shows the JIDs of the occupants"
                        : ""));
    }

    private Confirmation send(ConsoleRequest request) throws ConsoleException {
        BareJid room = RoomAdminCommands.room(request);
        String text = text("the message", request.argument(1), MAX_MESSAGE_CHARS);
        if (text.isBlank()) {
            throw new ConsoleException("the message is empty; nothing was sent");
        }
        await(room, actions().send(room, text));
        return Confirmation.of("the message was sent to " + room);
    }

    /** Refuses text that is too long, or that XML cannot carry (XML 1.0 section 2.2). */
    private static String text(String subject, String text, int maxChars) throws ConsoleException {
        if (text.length() > maxChars) {
            throw new ConsoleException(subject + " may have at most " + maxChars + " characters");
        }
        if (text.codePoints()
                .anyMatch(each -> (each < ' ' && "\t\n\r".indexOf(each) < 0)
                        || Character.getType(each) == Character.SURROGATE
                        || each == 0xfffe
                        || each == 0xffff)) {
            throw new ConsoleException(subject + " contains a control character; remove it");
        }
        return text;
    }

    private RoomOperatorActions actions() throws ConsoleException {
        RoomOperatorActions running = rooms.get();
        if (running == null) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT, "XMPP is not running on this node; use another node, or \"xmpp enable\"");
        }
        Await.done(cluster.tables().barrier(), Await.CHANGE_TIMEOUT);
        return running;
    }

    private void await(BareJid room, CompletionStage<?> action) throws ConsoleException {
        Await.appliedEverywhere(
                cluster,
                action.exceptionallyCompose(failure -> CompletableFuture.failedFuture(
                        FailureCauses.cause(failure) instanceof RoomException refused
                                ? refusal(room, refused)
                                : failure)));
    }

    private static ConsoleException refusal(BareJid room, RoomException refused) {
        return switch (refused.error().condition()) {
            case ITEM_NOT_FOUND -> RoomAdminCommands.missing(room);
            case RESOURCE_CONSTRAINT ->
                new ConsoleException(
                        ErrorCategory.BUSY, room + ": " + refused.error().text());
            default ->
                new ConsoleException(
                        ErrorCategory.CONFLICT, room + ": " + refused.error().text());
        };
    }
}
