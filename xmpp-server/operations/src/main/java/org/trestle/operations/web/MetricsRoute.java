package org.trestle.operations.web;

import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import org.trestle.admin.web.login.AdminAuthenticator;
import org.trestle.base.budget.AccessRule;
import org.trestle.base.budget.HandlerPolicy;
import org.trestle.base.budget.RequestCost;
import org.trestle.cluster.api.Cluster;
import org.trestle.net.http.HttpRequest;
import org.trestle.net.http.HttpRoute;
import org.trestle.net.http.HttpRouteResponse;
import org.trestle.operations.diagnostics.metrics.MetricsScraper;
import org.trestle.runtime.console.ConsoleCommand;

/**
 * Serves all metrics of the node at {@code /metrics} in the Prometheus text format. Access is limited to this host, the
 * configured monitoring networks and administrators.
 */
final class MetricsRoute implements HttpRoute {
    private static final String CONTENT_TYPE = "text/plain; version=0.0.4; charset=utf-8";

    private final Cluster cluster;
    private final MetricsScraper scraper;
    private final Predicate<InetAddress> monitors;
    private final AdminAuthenticator administrators;

    MetricsRoute(
            Cluster cluster,
            MetricsScraper scraper,
            Predicate<InetAddress> monitors,
            AdminAuthenticator administrators) {
        this.cluster = cluster;
        this.scraper = scraper;
        this.monitors = monitors;
        this.administrators = administrators;
    }

    @Override
    public HandlerPolicy policy() {
        return AccessRule.OPERATORS.costing(RequestCost.KEY_DERIVATION);
    }

    @Override
    public boolean serves(String path) {
        return path.equals("/metrics");
    }

    @Override
    public CompletionStage<HttpRouteResponse> answer(HttpRequest request) {
        InetAddress client = request.client().getAddress();
        if (request.peer().isLocal() || request.peer().isIn(monitors)) {
            return scrape();
        }
        return UnknownStateRoute.lacksAccounts(cluster)
                ? HttpRoute.now(UnknownStateRoute.unavailable(cluster))
                : administrators.authorize(
                        request, ConsoleCommand.Permission.LOOK, refusal(client), caller -> scrape());
    }

    static String refusal(InetAddress client) {
        return "to read the metrics, log in as an administrator, or add your address to the configuration of the nodes and"
                + " restart them: trestle.web.monitors = [\"" + NetUtil.toAddressString(client) + "/"
                + client.getAddress().length * 8 + "\"]";
    }

    private CompletionStage<HttpRouteResponse> scrape() {
        return scraper.scrape()
                .thenApply(text -> HttpRouteResponse.of(HttpResponseStatus.OK, CONTENT_TYPE, text)
                        .with(HttpHeaderNames.CACHE_CONTROL, "no-store"));
    }
}
