package org.trestle.deploy.bridge;

import static org.trestle.deploy.bridge.ReceivedStanza.escape;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The two calls of a sample bridge: one is open to anyone who knows its ID, and one has a passcode. The handlers return
 * the stanzas to send in response. Not thread-safe.
 */
final class SampleCalls {
    static final String NAMESPACE = "urn:trestle:calls:0";
    static final String PASSCODE = "2468";

    private static final String PING = "still-there";
    private static final String ERRORS = "urn:ietf:params:xml:ns:xmpp-stanzas";

    private final String domain;
    private final Map<String, SampleCall> calls = new LinkedHashMap<>();

    /** @param domain the bridge's domain; {@code cb1.example.com} hosts the calls 1000 and 1001 */
    SampleCalls(String domain) {
        this.domain = domain;
        String number = domain.substring(0, domain.indexOf('.')).replaceAll("\\D", "");
        add(number + "000", "Open call " + number, "");
        add(number + "001", "Call " + number + " with a passcode", PASSCODE);
    }

    private void add(String id, String name, String passcode) {
        calls.put(id, new SampleCall(id + "@" + domain, name, passcode));
    }

    /**
     * Answers a request to admit a guest to a call, which only the server may send. Also pings the call's participants.
     */
    String join(ReceivedStanza request) {
        SampleCall call = calls.get(request.first().getOrDefault("call", ""));
        String server = domain.substring(domain.indexOf('.') + 1);
        if (call == null || !server.equals(request.attribute("from"))) {
            return error(request, "item-not-found");
        }
        String refusal = call.invite(
                request.first().getOrDefault("guest", ""), request.first().get("passcode"));
        return (refusal != null
                        ? error(request, refusal)
                        : stanza(
                                "iq",
                                "result",
                                domain,
                                String.valueOf(request.attribute("from")),
                                request.attribute("id"),
                                "<call xmlns='" + NAMESPACE + "' jid='" + call.jid() + "' name='" + escape(call.name())
                                        + "'/>"))
                + pingParticipants(call);
    }

    /**
     * Pings all participants (XEP-0199). The server returns an error for any that left while this bridge was
     * disconnected.
     */
    private static String pingParticipants(SampleCall call) {
        return call.participants().values().stream()
                .map(person -> stanza("iq", "get", call.jid(), person.jid(), PING, "<ping xmlns='urn:xmpp:ping'/>"))
                .collect(Collectors.joining());
    }

    /** Handles a stanza addressed to a call or to one of its participants, and returns the stanzas to send. */
    List<String> handle(ReceivedStanza stanza) {
        String to = String.valueOf(stanza.attribute("to"));
        int slash = to.indexOf('/');
        SampleCall call = calls.get(to.substring(0, to.indexOf('@')));
        String from = String.valueOf(stanza.attribute("from"));
        if ("error".equals(stanza.attribute("type"))
                && (stanza.name().equals("presence") || PING.equals(stanza.attribute("id")))) {
            return call == null ? List.of() : left(call, from);
        }
        if (call == null) {
            return refusal(stanza, "item-not-found");
        }
        if (stanza.name().equals("presence")) {
            return "unavailable".equals(stanza.attribute("type")) ? left(call, from) : entered(call, from, stanza);
        }
        String nickname = call.nicknameOf(from);
        SampleCall.Participant other = slash < 0 ? null : call.participants().get(to.substring(slash + 1));
        if (nickname == null || other == null) {
            return refusal(stanza, nickname == null ? "not-acceptable" : "item-not-found");
        }
        return List.of(stanza(
                stanza.name(),
                stanza.attribute("type"),
                call.jid() + "/" + nickname,
                other.jid(),
                stanza.attribute("id"),
                stanza.content()));
    }

    /** A new participant receives the presence of the others first and its own presence last. */
    private static List<String> entered(SampleCall call, String from, ReceivedStanza presence) {
        boolean isNew = call.nicknameOf(from) == null;
        if (!call.enter(from, presence.content())) {
            return refusal(presence, "registration-required");
        }
        String nickname = call.nicknameOf(from);
        List<String> output = new ArrayList<>();
        if (isNew) {
            call.participants().forEach((other, person) -> {
                if (!other.equals(nickname)) {
                    output.add(stanza("presence", null, call.jid() + "/" + other, from, null, person.presence()));
                }
            });
        }
        for (SampleCall.Participant person : call.participants().values()) {
            if (!person.jid().equals(from)) {
                output.add(
                        stanza("presence", null, call.jid() + "/" + nickname, person.jid(), null, presence.content()));
            }
        }
        output.add(stanza("presence", null, call.jid() + "/" + nickname, from, null, presence.content() + SELF));
        return output;
    }

    /** Marks a presence as the recipient's own (XEP-0045 7.2.2). */
    private static final String SELF = "<x xmlns='http://jabber.org/protocol/muc#user'><status code='110'/></x>";

    private static List<String> left(SampleCall call, String from) {
        String nickname = call.leave(from);
        return nickname == null
                ? List.of()
                : call.participants().values().stream()
                        .map(person ->
                                stanza("presence", "unavailable", call.jid() + "/" + nickname, person.jid(), null, ""))
                        .toList();
    }

    private static List<String> refusal(ReceivedStanza stanza, String condition) {
        String type = stanza.attribute("type");
        boolean isAnswer = "error".equals(type) || "result".equals(type);
        return isAnswer ? List.of() : List.of(error(stanza, condition));
    }

    private static String error(ReceivedStanza stanza, String condition) {
        return stanza(
                stanza.name(),
                "error",
                String.valueOf(stanza.attribute("to")),
                String.valueOf(stanza.attribute("from")),
                stanza.attribute("id"),
                "<error type='cancel'><" + condition + " xmlns='" + ERRORS + "'/></error>");
    }

    private static String stanza(
            String name, @Nullable String type, String from, String to, @Nullable String id, String content) {
        return "<" + name + (type == null ? "" : " type='" + escape(type) + "'") + " from='" + escape(from) + "' to='"
                + escape(to) + "'" + (id == null ? "" : " id='" + escape(id) + "'") + ">" + content + "</" + name + ">";
    }
}
