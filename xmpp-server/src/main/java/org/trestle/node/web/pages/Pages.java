package org.trestle.node.web.pages;

import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.trestle.net.http.HttpAnswer;
import org.trestle.net.http.HttpRequest;
import org.trestle.net.http.HttpRoute;
import org.trestle.node.console.Commands;
import org.trestle.node.console.Verb;
import org.trestle.node.web.body.OnDemand;
import org.trestle.node.web.join.OtherNodes;

/** Pages and what belongs to them. */
public final class Pages implements HttpRoute {
    private static final String JOIN = "/join";
    private static final Pattern CALL = Pattern.compile(JOIN + "/[^/]{0,100}");
    private static final String COMMANDS = "/commands.json";

    private final PageFiles files;
    private final OnDemand<PageFile> commands;
    private final OtherNodes others;

    /**
     * @param commands of the console, which pages can run, too
     * @param others where calls go on
     */
    public Pages(PageFiles files, List<Verb<?>> commands, OtherNodes others) {
        this.others = others;
        this.files = files;
        this.commands = new OnDemand<>(
                () -> new PageFile(COMMANDS, new Commands(commands).described().getBytes(StandardCharsets.UTF_8)));
    }

    /** The addresses that there are. */
    public List<String> paths() {
        return Stream.concat(files.paths().stream(), Stream.of(COMMANDS))
                .sorted()
                .toList();
    }

    @Override
    public boolean serves(String path) {
        return path.equals(COMMANDS) || files.at(page(path)) != null;
    }

    @Override
    public CompletionStage<HttpAnswer> answer(HttpRequest request) {
        if (!request.method().equals("GET") && !request.method().equals("HEAD")) {
            return HttpRoute.now(HttpAnswer.refusal(HttpResponseStatus.METHOD_NOT_ALLOWED, "a page is read with GET")
                    .with(HttpHeaderNames.ALLOW, "GET, HEAD"));
        }
        String page = page(request.path());
        if (page.equals(COMMANDS)) {
            return commands.get().thenApply(made -> made.answer(request));
        }
        PageFile file = files.at(page);
        if (file == null) {
            throw new IllegalArgumentException(request.path() + " is no page");
        }
        if (!page.equals(JOIN)) {
            return HttpRoute.now(file.answer(request));
        }
        String scheme = request.secure() ? "wss://" : "ws://";
        return HttpRoute.now(file.answer(
                request,
                others.seenFrom(request).stream().map(host -> scheme + host).toList()));
    }

    /** The page for a call is the same for all: its script reads the ID. */
    private static String page(String path) {
        return CALL.matcher(path).matches() ? JOIN : path;
    }
}
