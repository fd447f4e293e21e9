package org.trestle.bridge.call;

import io.nayuki.qrcodegen.QrCode;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.call.CallProtocol;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;

/** Answers a participant's request for the data with which others can join. Confined to the bridge's event loop. */
final class InvitationHandler {
    private static final Pattern ORIGIN = Pattern.compile("https?://[A-Za-z0-9._:\\[\\]-]{1,300}");

    private final CallRegistry calls;

    InvitationHandler(CallRegistry calls) {
        this.calls = calls;
    }

    void handle(Iq iq, Element request, HostedCall call, CallParticipant sender) {
        String origin = String.valueOf(request.attribute("origin"));
        if (!ORIGIN.matcher(origin).matches()) {
            call.refuseInvalid(
                    sender, iq, "'origin' must be an address without a path, such as https://join.example.com");
            return;
        }
        // The refresh first ends the admissions that have been revoked, so an old link cannot obtain its replacement.
        calls.refresh(call).whenComplete((state, failure) -> {
            Element invitation = failure == null ? invitationFor(sender.seat.grant, state) : null;
            if (call.participant(sender.nickname()) != sender) {
                call.refuse(iq, CallStanzaHandler.NOT_IN_CALL);
            } else if (invitation == null) {
                call.refuse(iq, StanzaError.of(Condition.RESOURCE_CONSTRAINT, "the server did not answer; try again"));
            } else {
                String path = invitation.attribute("path");
                call.send(iq.result(Element.of("invitation", CallProtocol.NAMESPACE)
                        .attribute("name", invitation.attribute("name"))
                        .attribute("link", path == null ? null : origin + path)
                        .attribute("call", invitation.attribute("call"))
                        .attribute("passcode", invitation.attribute("passcode"))
                        .attribute("qr", path == null ? null : qrRows(origin + path))
                        .build()));
            }
        });
    }

    /** Returns the invitation that the holder of a grant may see. If there is none, the result only names the space. */
    private static @Nullable Element invitationFor(String grant, Element state) {
        Element nameOnly = null;
        for (Element each : state.children()) {
            if (each.is("invitation", CallProtocol.NAMESPACE)) {
                String grants = each.attribute("grants");
                if (grants != null && List.of(grants.split(" ", -1)).contains(grant)) {
                    return each;
                }
                nameOnly = Element.of("invitation", CallProtocol.NAMESPACE)
                        .attribute("name", each.attribute("name"))
                        .build();
            }
        }
        return nameOnly;
    }

    /** Returns a QR code as rows of 0 (light) and 1 (dark), separated by spaces. */
    private static String qrRows(String text) {
        QrCode code = QrCode.encodeText(text, QrCode.Ecc.MEDIUM);
        StringBuilder rows = new StringBuilder();
        for (int y = 0; y < code.size; y++) {
            rows.append(y == 0 ? "" : " ");
            for (int x = 0; x < code.size; x++) {
                rows.append(code.getModule(x, y) ? '1' : '0');
            }
        }
        return rows.toString();
    }
}
