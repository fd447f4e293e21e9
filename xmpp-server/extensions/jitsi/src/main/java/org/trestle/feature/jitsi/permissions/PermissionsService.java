package org.trestle.feature.jitsi.permissions;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.feature.jitsi.JitsiProtocolConstants;
import org.trestle.feature.jitsi.JitsiService;
import org.trestle.feature.jitsi.JitsiServiceContext;
import org.trestle.feature.jitsi.breakout.BreakoutService;
import org.trestle.feature.muc.Rooms;
import org.trestle.feature.muc.model.Occupant;
import org.trestle.feature.muc.model.Role;
import org.trestle.feature.muc.model.RoomRules;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;

/**
 * Enforces the permissions of participants, such as recording and dialing out. A client reads its permissions from its
 * self-presence and shows the matching buttons. Permissions that come from a token are stored in the occupant's
 * presence. Requests are checked against the session's current token, which a resumption may have replaced since.
 *
 * <p>Unlike in Prosody, a promotion keeps the features of a token, because the participant had them before. A new
 * moderator whose token lists none gets only the permissions of the promoter. Moderators also have {@code file-upload}
 * and {@code sip-outbound-call}, which have no effect until the operator sets up their servers. Starting a
 * transcription through the metadata needs a moderator too, as in Prosody without {@code filter_iq_rayo}.
 */
public final class PermissionsService implements JitsiService, RoomRules {
    /** The permissions of promoted moderators, one per line. The key is the room, a slash and the bare JID. */
    public static final String INHERITED_TABLE = Rooms.TABLE_PREFIX + "permissions";

    public static final String POLLS = "create-polls";
    public static final String CHAT = "send-groupchat";
    public static final String FILES = "file-upload";

    private static final String ELEMENT = "permissions";
    private static final String RECORDING = "recording";
    private static final String STREAMING = "livestreaming";
    public static final String SUBTITLES = "transcription";
    private static final String CALLS = "outbound-call";
    private static final List<String> OF_MODERATORS =
            List.of(POLLS, FILES, "flip", STREAMING, CALLS, RECORDING, CHAT, "sip-outbound-call", SUBTITLES);

    private final BreakoutService breakout;
    private @Nullable JitsiServiceContext meetings;

    public PermissionsService(BreakoutService breakout) {
        this.breakout = breakout;
    }

    @Override
    public String label() {
        return ELEMENT;
    }

    @Override
    public @Nullable String type() {
        return null;
    }

    @Override
    public void start(JitsiServiceContext all) {
        meetings = all;
    }

    private JitsiServiceContext meetings() {
        return Objects.requireNonNull(meetings);
    }

    @Override
    public RoomRules inMeetings() {
        return this;
    }

    /** Returns the features of the user's current token, or null if it lists none. */
    private @Nullable List<String> ofToken(BareJid room, Jid user) {
        Element named =
                meetings().rooms().additionsToPresence(room, user).child(ELEMENT, JitsiProtocolConstants.NAMESPACE);
        return named == null
                ? null
                : named.children().stream()
                        .filter(each -> "true".equals(each.attribute("val")))
                        .map(each -> String.valueOf(each.attribute("name")))
                        .toList();
    }

    /** Returns the permissions of a moderator whose token lists none. */
    private List<String> ofModerator(BareJid room, Jid user) {
        for (BareJid each : List.of(room, Objects.requireNonNullElse(breakout.main(room), room))) {

            Row row = meetings().tables().get(INHERITED_TABLE, each + "/" + user.bare());
            if (row != null) {
                return new String(row.value(), StandardCharsets.UTF_8).lines().toList();
            }
        }
        return OF_MODERATORS;
    }

    /** Nobody can grant a permission that they lack. */
    @Override
    public void onPromoted(Change.Builder change, BareJid room, Jid by, String promoted) {
        List<String> own = Objects.requireNonNullElseGet(ofToken(room, by), () -> ofModerator(room, by));
        String key = room + "/" + promoted;
        boolean needsRow = !own.containsAll(OF_MODERATORS)
                || !ofModerator(room, Jid.of(promoted)).equals(OF_MODERATORS);
        if (needsRow) {
            String names = OF_MODERATORS.stream().filter(own::contains).collect(Collectors.joining("\n"));
            change.put(INHERITED_TABLE, key, names.getBytes(StandardCharsets.UTF_8));
        }
    }

    /** Returns the error if the occupant lacks the permission, and otherwise null. It must be called on the node of its session. */
    public @Nullable StanzaError check(BareJid room, Occupant occupant, String permission) {
        List<String> features = ofToken(room, occupant.jid());
        if (features != null) {
            return features.contains(permission)
                    ? null
                    : StanzaError.of(Condition.FORBIDDEN, "your token does not permit " + permission);
        }
        if (occupant.role() != Role.MODERATOR) {
            return StanzaError.of(Condition.FORBIDDEN, "only moderators may do this");
        }
        return ofModerator(room, occupant.jid()).contains(permission)
                ? null
                : StanzaError.of(
                        Condition.FORBIDDEN, "the moderator who promoted you lacks the permission " + permission);
    }

    @Override
    public List<Element> selfPresence(BareJid room, Occupant occupant) {
        if (occupant.role() != Role.MODERATOR
                || Payload.of(occupant.presence()).hasChild(ELEMENT, JitsiProtocolConstants.NAMESPACE)) {
            return List.of();
        }
        Element.Builder all = Element.of(ELEMENT, JitsiProtocolConstants.NAMESPACE);
        for (String each : ofModerator(room, occupant.jid())) {
            all.child(Element.of("p", JitsiProtocolConstants.NAMESPACE)
                    .attribute("name", each)
                    .attribute("val", "true")
                    .build());
        }
        return List.of(all.build());
    }

    @Override
    public @Nullable StanzaError checkRequest(BareJid room, Occupant occupant, Iq request) {
        DialRequest dial = DialRequest.in(request);
        Element recorder = request.child("jibri", "http://jitsi.org/protocol/jibri");
        if ((dial != null || recorder != null) && request.children().size() > 1) {
            // The focus could act on another child than the one that has been checked.
            return StanzaError.of(Condition.BAD_REQUEST, "a request must have exactly one child element");
        }
        if (dial != null) {
            return dial.isFor(room)
                    ? check(room, occupant, dial.isTranscription() ? SUBTITLES : CALLS)
                    : StanzaError.of(Condition.FORBIDDEN, "you may dial out only from your own meeting");
        }
        return recorder == null ? null : recording(room, occupant, recorder);
    }

    @Override
    public Iq request(BareJid room, Occupant occupant, Iq original) {
        DialRequest dial = DialRequest.in(original);
        if (dial == null) {
            return original;
        }
        Element identity =
                meetings().rooms().additionsToPresence(room, occupant.jid()).child("identity", Namespaces.CLIENT);
        return Iq.of(original.type(), original.from(), original.to(), original.id(), dial.forwarded(room, identity));
    }

    /** Checks the permission to record or live-stream. Either suffices for a stop request that does not say which it stops. */
    private @Nullable StanzaError recording(BareJid room, Occupant occupant, Element request) {
        String mode = request.attribute("recording_mode");
        if (mode == null && "stop".equals(request.attribute("action")) && check(room, occupant, RECORDING) == null) {
            return null;
        }
        return check(room, occupant, "file".equalsIgnoreCase(mode) ? RECORDING : STREAMING);
    }
}
