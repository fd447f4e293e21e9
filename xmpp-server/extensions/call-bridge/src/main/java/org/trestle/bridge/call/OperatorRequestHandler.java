package org.trestle.bridge.call;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;

/** Handles the {@code <control/>} requests with which the server acts for an operator. Confined to the bridge's event loop. */
final class OperatorRequestHandler {
    private static final Logger log = LoggerFactory.getLogger(OperatorRequestHandler.class);

    private OperatorRequestHandler() {}

    /** Applies a request. Returns why it is refused, or null. */
    static @Nullable StanzaError handle(CallRegistry calls, Jid from, Element request) {
        // Any other domain may belong to another server, even the parent of the bridge's own.
        if (!from.equals(calls.link.server())) {
            return StanzaError.of(Condition.FORBIDDEN, "only the server may send this request");
        }
        HostedCall call = calls.find(request.attribute("call"));
        CallParticipant target = call == null ? null : call.participant(request.attribute("nickname"));
        if (call == null || target == null) {
            return StanzaError.of(Condition.ITEM_NOT_FOUND, "this participant has left");
        }
        String action = String.valueOf(request.attribute("action"));
        switch (action) {
            case "mute" -> call.mute(target);
            case "remove" -> call.remove(target.seat.account);
            default -> {
                return StanzaError.of(Condition.BAD_REQUEST, "the action must be mute or remove");
            }
        }
        log.info(
                "call {}: an operator applied {} to {}",
                call.id(),
                action,
                target.jid().bare());
        calls.synchronize(call);
        return null;
    }
}
