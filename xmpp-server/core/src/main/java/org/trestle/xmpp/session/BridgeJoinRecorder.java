package org.trestle.xmpp.session;

import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.trestle.base.budget.BoundedMap;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Presence;
import org.trestle.xmpp.stream.UserEventListener;

/**
 * Records one session's joins, departures and removals at call bridges and gateways, from the presence in both directions. A
 * change of status within a call is no event. After a move of the session, its directed presence tells where it is. Confined
 * to the session's event loop.
 */
final class BridgeJoinRecorder {
    private static final String MUC = "http://jabber.org/protocol/muc";
    private static final String MUC_USER = MUC + "#user";

    /** The calls beyond this number are treated like those from before a move. */
    private static final int MAX_CALLS = 16;

    /** The status codes of a removal (XEP-0045 15.6). */
    private static final Map<String, String> REASONS = Map.of(
            "301", "banned",
            "307", "kicked",
            "321", "no longer a member",
            "322", "not a member",
            "332", "shutdown",
            "333", "technical reason");

    private enum State {
        ASKED,
        JOINED,
        OUTSIDE
    }

    /** @param occupant differs from the requested address if the bridge has chosen the nickname */
    private record Join(Jid requested, Jid occupant, State state) {}

    private final ClientSession session;
    private final Map<Jid, Join> byCall = BoundedMap.lru(MAX_CALLS);

    BridgeJoinRecorder(ClientSession session) {
        this.session = session;
    }

    /** Returns whether presence to this address can be a join. Old clients omit the MUC element. */
    static boolean isAboutCall(ClientSession session, Presence presence, Jid other) {
        return other.local() != null
                && session.context().priorities().isComponent(other)
                && (other.resource() != null || presence.content().hasChild("x", MUC));
    }

    /** Called before the session's directed presence is updated. */
    void onSent(Presence sent, Jid to) {
        Join join = byCall.get(to.bare());
        boolean isDirected = session.presenceState().hasDirectedPresenceTo(to);
        if (sent.type() == Presence.Type.UNAVAILABLE) {
            byCall.remove(to.bare());
            if (isDirected) {
                record(to, () -> "left " + to);
            }
        } else if (!isDirected
                || (join != null && join.state == State.OUTSIDE)
                || sent.content().hasChild("x", MUC)) {
            byCall.put(to.bare(), new Join(to, to, State.ASKED));
            record(to, () -> "asked to join " + to);
        }
    }

    /** @param isFromCluster whether the cluster has sent the presence in the bridge's name */
    void onReceived(Presence presence, Jid from, boolean isFromCluster) {
        Join join = byCall.isEmpty() ? null : byCall.get(from.bare());
        if (join == null && presence.type() == Presence.Type.UNAVAILABLE && isAboutCall(session, presence, from)) {
            join = new Join(from, from, State.JOINED);
        }
        if (join == null
                || !(join.occupant.equals(from)
                        || (join.state == State.ASKED && codesOf(presence).contains("110")))
                || !session.presenceState().hasDirectedPresenceTo(join.requested)) {
            return;
        }
        State next = presence.type() == Presence.Type.AVAILABLE ? State.JOINED : State.OUTSIDE;
        if (next == join.state || codesOf(presence).contains("303")) {
            return; // A change of the nickname is no removal.
        }
        byCall.put(from.bare(), new Join(join.requested, from, next));
        if (next == State.JOINED) {
            record(from, () -> "joined " + from);
        } else if (isFromCluster && !presence.isError()) {
            SessionEvents.onRemovedByCluster(session, from, presence);
        } else if (!presence.isError()) {
            record(from, () -> "was removed from " + from + " by the bridge" + reasonsOf(presence));
        }
    }

    private static List<String> codesOf(Presence presence) {
        return Stream.ofNullable(presence.child("x", MUC_USER))
                .flatMap(user -> user.children().stream())
                .filter(each -> each.is("status", MUC_USER))
                .flatMap(status -> Stream.ofNullable(status.attribute("code")))
                .toList();
    }

    private static String reasonsOf(Presence presence) {
        return codesOf(presence).stream()
                .flatMap(code -> Stream.ofNullable(REASONS.get(code)))
                .findFirst()
                .map(reason -> " (" + reason + ")")
                .orElse("");
    }

    private void record(Jid call, Supplier<String> text) {
        SessionEvents.record(session, call, UserEventListener.Kind.CALL, text);
    }
}
