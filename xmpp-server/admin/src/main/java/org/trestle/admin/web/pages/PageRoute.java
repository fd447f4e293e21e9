package org.trestle.admin.web.pages;

import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.trestle.admin.web.body.LazyCachedResponseBody;
import org.trestle.base.budget.AccessRule;
import org.trestle.base.budget.HandlerPolicy;
import org.trestle.base.budget.RequestCost;
import org.trestle.net.http.HttpRequest;
import org.trestle.net.http.HttpRoute;
import org.trestle.net.http.HttpRouteResponse;
import org.trestle.runtime.console.CommandCatalog;
import org.trestle.runtime.console.CommandDispatcher;

/** Serves the web pages and their assets. */
public final class PageRoute implements HttpRoute {
    private static final String JOIN = "/join";
    private static final Pattern CALL = Pattern.compile(JOIN + "/[^/]{0,100}");
    /** The pages that have an XMPP session, which fails over to another node. */
    private static final List<String> XMPP_PAGES = List.of(JOIN, "/spaces", "/devices");

    private static final String COMMANDS = "/commands.json";

    private final PageFiles files;
    private final LazyCachedResponseBody<PageFile> commands;
    private final BrowserFailoverHosts others;

    /**
     * Creates the route.
     *
     * @param commands the console commands, which the web pages can also run
     * @param others the other nodes to which a browser in a call can fail over
     */
    public PageRoute(PageFiles files, CommandCatalog commands, BrowserFailoverHosts others) {
        this.others = others;
        this.files = files;
        this.commands = new LazyCachedResponseBody<>(() -> new PageFile(
                COMMANDS, new CommandDispatcher(commands).helpJson().getBytes(StandardCharsets.UTF_8)));
    }

    /** Returns all paths that this route serves. */
    public List<String> paths() {
        return Stream.concat(files.paths().stream(), Stream.of(COMMANDS))
                .sorted()
                .toList();
    }

    @Override
    public HandlerPolicy policy() {
        return AccessRule.EVERYONE.costing(RequestCost.MEMORY);
    }

    @Override
    public boolean serves(String path) {
        return path.equals(COMMANDS) || files.at(page(path)) != null;
    }

    @Override
    public CompletionStage<HttpRouteResponse> answer(HttpRequest request) {
        return answer(request, request.path());
    }

    /** Answers a request with the page at another path. */
    public CompletionStage<HttpRouteResponse> answer(HttpRequest request, String path) {
        if (!request.method().equals("GET") && !request.method().equals("HEAD")) {
            return HttpRoute.now(
                    HttpRouteResponse.refusal(HttpResponseStatus.METHOD_NOT_ALLOWED, "pages support only GET and HEAD")
                            .with(HttpHeaderNames.ALLOW, "GET, HEAD"));
        }
        String page = page(path);
        if (page.equals(COMMANDS)) {
            return commands.get().thenApply(created -> created.answer(request));
        }
        PageFile file = files.at(page);
        if (file == null) {
            throw new IllegalArgumentException(path + " is not a page");
        }
        if (!XMPP_PAGES.contains(page)) {
            return HttpRoute.now(file.answer(request));
        }
        String scheme = request.secure() ? "wss://" : "ws://";
        return HttpRoute.now(file.answer(
                request,
                others.seenFrom(request).stream().map(host -> scheme + host).toList()));
    }

    /** Maps a path to its file. All calls share one page, whose script reads the call ID from the URL. */
    private static String page(String path) {
        return CALL.matcher(path).matches() ? JOIN : path;
    }
}
