package org.trestle.operations.web;

import io.netty.handler.ssl.SslContext;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.web.pages.PageRoute;
import org.trestle.base.budget.AccessRule;
import org.trestle.base.budget.HandlerPolicy;
import org.trestle.base.budget.RequestCost;
import org.trestle.net.SniKeyManager;
import org.trestle.net.http.HttpLimits;
import org.trestle.net.http.HttpRequest;
import org.trestle.net.http.HttpRoute;
import org.trestle.net.http.HttpRouteResponse;
import org.trestle.net.http.HttpServer;
import org.trestle.runtime.console.CommandCatalog;
import org.trestle.runtime.shell.ConsoleException;

/**
 * The HTTP servers for internet clients, which connect through an edge proxy. They serve only the routes that a guest
 * needs; every other path answers 404, even with an administrator's password. They also have their own connection
 * limits, so internet clients cannot crowd out operators.
 */
public final class PublicHttpServers {
    private final HttpServer secure;
    private final HttpServer plain;

    /**
     * @param keys the certificates of the host names that the edge proxies serve
     * @param httpsPort returns the HTTPS port of the edge proxy with the given name
     */
    public PublicHttpServers(
            WebService.Dependencies dependencies, SniKeyManager keys, ToIntFunction<@Nullable String> httpsPort)
            throws ConsoleException {
        Supplier<SslContext> tls = WebService.tls(dependencies, keys);
        List<HttpRoute> routes = new ArrayList<>(WebService.guestRoutes(dependencies));
        routes.add(new GuestPageRoute(
                new PageRoute(dependencies.pages(), CommandCatalog.of(List.of()), dependencies.others())));
        secure = new HttpServer(new HttpServer.Settings(routes, tls, address -> false, HttpLimits.DEFAULT));
        plain = new HttpServer(new HttpServer.Settings(
                List.of(
                        dependencies.challenges(),
                        new HttpsRedirectRoute(
                                request -> httpsPort.applyAsInt(request.peer().edge()))),
                tls,
                address -> false,
                HttpLimits.DEFAULT));
    }

    public HttpServer secure() {
        return secure;
    }

    public HttpServer plain() {
        return plain;
    }

    public void close() {
        secure.close();
        plain.close();
    }

    /** Serves the join page, the page for users' spaces and their files, but none of the administration pages. */
    private record GuestPageRoute(PageRoute pages) implements HttpRoute {
        private static final List<String> PAGES = List.of("/", "/join", "/spaces", "/invite", "/devices");
        private static final List<String> DIRECTORIES =
                List.of("/join/", "/guest/", "/spaces/", "/invite/", "/devices/", "/shared/");

        @Override
        public HandlerPolicy policy() {
            return AccessRule.EVERYONE.costing(RequestCost.MEMORY);
        }

        @Override
        public boolean serves(String path) {
            return (PAGES.contains(path) || DIRECTORIES.stream().anyMatch(path::startsWith)) && pages.serves(path);
        }

        @Override
        public CompletionStage<HttpRouteResponse> answer(HttpRequest request) {
            return request.path().equals("/") ? pages.answer(request, "/join") : pages.answer(request);
        }
    }
}
