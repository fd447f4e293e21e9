package org.trestle.feature.invitation;

import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import org.trestle.admin.web.body.JsonResponses;
import org.trestle.admin.web.body.JsonRoute;
import org.trestle.admin.web.body.RequestBodyParser;
import org.trestle.base.budget.AccessRule;
import org.trestle.base.budget.HandlerPolicy;
import org.trestle.base.budget.RequestCost;
import org.trestle.feature.invitation.InvitationRedeemer.Refusal;
import org.trestle.feature.invitation.InvitationStore.Stored;
import org.trestle.feature.qrcode.QrCodeText;
import org.trestle.net.http.HttpRequest;
import org.trestle.net.http.HttpRoute;
import org.trestle.net.http.HttpRouteResponse;

/**
 * Serves the requests of the landing page. The token is in the fragment of the page's URL and in the bodies of these
 * requests, so that it reaches no access log, and a preview of the link in a chat program does not use it.
 */
final class InvitationRoute implements JsonRoute {
    private static final String LOOKUP = "/api/invite/lookup";
    private static final String ACCEPT = "/api/invite/accept";
    private static final int MAX_BODY_BYTES = 8192;

    private final InvitationRedeemer redeemer;

    InvitationRoute(InvitationRedeemer redeemer) {
        this.redeemer = redeemer;
    }

    /** Returns the address of the landing page for a token. */
    static String link(String origin, String token) {
        return origin + "/invite#" + token;
    }

    @Override
    public boolean serves(String path) {
        return path.equals(LOOKUP) || path.equals(ACCEPT);
    }

    @Override
    public HandlerPolicy policy() {
        return AccessRule.EVERYONE.costing(RequestCost.KEY_DERIVATION);
    }

    @Override
    public int maxBodyBytes() {
        return MAX_BODY_BYTES;
    }

    @Override
    public CompletionStage<HttpRouteResponse> answer(HttpRequest request) {
        if (!request.method().equals("POST")) {
            return HttpRoute.now(JsonResponses.wrongMethod(request.method(), "POST"));
        }
        try {
            Map<String, List<String>> fields = RequestBodyParser.of(request);
            String token = field(fields, "token");
            Stored stored = redeemer.check(token, request.peer().network());
            if (request.path().equals(LOOKUP)) {
                return HttpRoute.now(describe(stored.invitation(), token));
            }
            return redeemer.redeem(stored, field(fields, "username"), field(fields, "password"))
                    .thenApply(jid -> JsonResponses.of(HttpResponseStatus.OK, json -> {
                        json.writeBooleanProperty("success", true);
                        json.writeStringProperty("jid", jid);
                    }))
                    .exceptionally(failure -> refuse(InvitationRedeemer.refusalOf(failure)));
        } catch (InvitationRedeemer.RefusedException refused) {
            return HttpRoute.now(refuse(refused.refusal));
        } catch (IllegalArgumentException unreadable) {
            return HttpRoute.now(
                    JsonResponses.error(HttpResponseStatus.BAD_REQUEST, String.valueOf(unreadable.getMessage())));
        }
    }

    private static String field(Map<String, List<String>> fields, String name) {
        List<String> values = fields.getOrDefault(name, List.of(""));
        if (values.size() != 1) {
            throw new IllegalArgumentException("\"" + name + "\" must have one value");
        }
        return values.get(0);
    }

    private static HttpRouteResponse describe(Invitation invitation, String token) {
        return JsonResponses.of(HttpResponseStatus.OK, json -> {
            json.writeBooleanProperty("success", true);
            json.writeStringProperty("kind", invitation.kind().value());
            json.writeStringProperty("domain", invitation.domain());
            json.writeStringProperty("jid", invitation.account());
            json.writeStringProperty("inviter", invitation.contact());
            json.writeStringProperty("expires", invitation.expires().toString());
            json.writeStringProperty("uri", invitation.uri(token));
            json.writeStringProperty("qr", QrCodeText.rows(invitation.uri(token)));
        });
    }

    private static HttpRouteResponse refuse(Refusal refusal) {
        HttpResponseStatus status = switch (refusal) {
            case INVALID_LINK -> HttpResponseStatus.NOT_FOUND;
            case TOO_OFTEN -> HttpResponseStatus.TOO_MANY_REQUESTS;
            case WRONG_NAME, INVALID_NAME, INVALID_PASSWORD, WEAK_PASSWORD -> HttpResponseStatus.BAD_REQUEST;
            case NAME_TAKEN, NOT_AVAILABLE -> HttpResponseStatus.CONFLICT;
            case BUSY -> HttpResponseStatus.SERVICE_UNAVAILABLE;
        };
        return JsonResponses.of(status, json -> {
            json.writeBooleanProperty("success", false);
            json.writeStringProperty("cause", refusal.code());
            json.writeStringProperty("error", refusal.message);
        });
    }
}
