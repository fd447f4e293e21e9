package org.trestle.feature.reachability.admin;

import io.netty.handler.codec.http.HttpResponseStatus;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import org.trestle.admin.web.body.JsonResponses;
import org.trestle.admin.web.body.JsonRoute;
import org.trestle.admin.web.body.RequestBodyParser;
import org.trestle.admin.web.login.AdminAuthenticator;
import org.trestle.base.budget.AccessRule;
import org.trestle.base.budget.HandlerPolicy;
import org.trestle.base.budget.RequestCost;
import org.trestle.feature.reachability.OutsideReport;
import org.trestle.feature.reachability.ReachabilityReportStore;
import org.trestle.feature.reachability.ReceivedProbeReport;
import org.trestle.feature.reachability.probe.ExternalProbeReportSender;
import org.trestle.feature.turn.checks.BrowserTurnTestResultParser;
import org.trestle.net.http.HttpRequest;
import org.trestle.net.http.HttpRoute;
import org.trestle.net.http.HttpRouteResponse;
import org.trestle.runtime.console.ConsoleCommand;
import org.trestle.runtime.shell.ConsoleException;

/** Accepts the reports of the outside probe and of the browser's relay check. */
public final class ProbeReportRoute implements JsonRoute {
    private static final String BROWSER_PATH = "/api/relays/report";
    private static final int MAX_BODY_BYTES = 32 << 10;

    private final ReachabilityReportStore store;
    private final AdminAuthenticator administrators;

    public ProbeReportRoute(ReachabilityReportStore store, AdminAuthenticator administrators) {
        this.store = store;
        this.administrators = administrators;
    }

    /**
     * Returns the HTTP route that serves this node's identifying token. It is a route of its own because it must be
     * available wherever the web page for joining calls is served, whereas the endpoint for browser reports must not be.
     */
    public HttpRoute identityRoute() {
        return new ClusterIdentityRoute(
                () -> ReachabilityReportStore.identity(store.parts().cluster().self()));
    }

    /**
     * Returns the part of this route that accepts the outside probe's reports. Edges serve it too, because the probe may
     * have no other way to a node. It requires the token of a ticket.
     */
    public HttpRoute probeRoute() {
        return new JsonRoute() {
            @Override
            public HandlerPolicy policy() {
                return ProbeReportRoute.this.policy();
            }

            @Override
            public boolean serves(String path) {
                return path.equals(ExternalProbeReportSender.PATH);
            }

            @Override
            public int maxBodyBytes() {
                return MAX_BODY_BYTES;
            }

            @Override
            public CompletionStage<HttpRouteResponse> answer(HttpRequest request) {
                return ProbeReportRoute.this.answer(request);
            }
        };
    }

    /** Returns whether a check from this address counts as evidence from outside. */
    public boolean isOutside(InetAddress address) {
        return store.parts().traffic().isOutside(address);
    }

    @Override
    public HandlerPolicy policy() {
        return AccessRule.EVERYONE.costing(RequestCost.REPLICATED_WRITE);
    }

    @Override
    public boolean serves(String path) {
        return path.equals(ExternalProbeReportSender.PATH) || path.equals(BROWSER_PATH);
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
        // Require an administrator's login for a browser report, so that anonymous visitors cannot change the results
        // of "xmpp doctor".
        return request.path().equals(BROWSER_PATH)
                ? administrators.authorize(
                        request,
                        ConsoleCommand.Permission.CHANGE,
                        caller -> HttpRoute.now(accept(request, ReceivedProbeReport.Reporter.BROWSER)))
                : HttpRoute.now(accept(request, ReceivedProbeReport.Reporter.PROBE));
    }

    private HttpRouteResponse accept(HttpRequest request, ReceivedProbeReport.Reporter reporter) {
        try {
            Map<String, List<String>> fields = RequestBodyParser.of(request);
            OutsideReport report;
            if (reporter == ReceivedProbeReport.Reporter.BROWSER) {
                report = BrowserTurnTestResultParser.parse(
                        fields,
                        store.parts().relays().get(),
                        store.parts().clock().get());
            } else if (store.isValidToken(BrowserTurnTestResultParser.field(fields, "token"))) {
                report = OutsideReport.decode(BrowserTurnTestResultParser.field(fields, "report"));
            } else {
                return JsonResponses.error(
                        HttpResponseStatus.FORBIDDEN,
                        "this node does not know the ticket; run \"trestle probe ticket\" again");
            }
            store.accept(reporter, report.orFrom(request.client().getAddress()), Duration.ZERO);
            return JsonResponses.of(HttpResponseStatus.OK, json -> json.writeBooleanProperty("success", true));
        } catch (ConsoleException | IllegalArgumentException refused) {
            return JsonResponses.error(HttpResponseStatus.BAD_REQUEST, String.valueOf(refused.getMessage()));
        }
    }
}
