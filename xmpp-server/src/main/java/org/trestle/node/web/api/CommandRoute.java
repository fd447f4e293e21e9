package org.trestle.node.web.api;

import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.auth.Obstacle;
import org.trestle.net.http.HttpAnswer;
import org.trestle.net.http.HttpRequest;
import org.trestle.net.http.HttpRoute;
import org.trestle.node.console.Check;
import org.trestle.node.console.FieldCall;
import org.trestle.node.console.Usage;
import org.trestle.node.console.Verb;
import org.trestle.node.shell.ConsoleException;
import org.trestle.node.web.body.BodyFields;
import org.trestle.node.web.body.JsonAnswer;
import org.trestle.node.web.body.JsonRoute;
import org.trestle.node.web.login.Administrators;
import org.trestle.node.web.login.Caller;

/** Runs console commands for authorized callers at {@code /api/v2/…}. */
public final class CommandRoute implements JsonRoute {
    static final String PREFIX = "/api/v2/";

    /** The response header for a command's additional notes. There is one percent-encoded header per line. */
    static final String NOTE = "x-trestle-note";

    private static final Logger log = LoggerFactory.getLogger(CommandRoute.class);
    /** The maximum body size in bytes, enough for a file with 100,000 users. */
    private static final int CONTENT = 4 << 20;

    private final Map<String, Verb<?>> verbs;
    private final Administrators administrators;
    private final Desk desk;

    public CommandRoute(List<Verb<?>> verbs, Administrators administrators, Desk desk) {
        this.verbs = verbs.stream().collect(Collectors.toMap(CommandRoute::path, Function.identity()));
        this.administrators = administrators;
        this.desk = desk;
    }

    public static String path(Verb<?> verb) {
        return PREFIX + verb.words().replace(' ', '/');
    }

    /** Returns whether the command is read-only, and therefore accepts GET. */
    public static boolean isLook(Verb<?> verb) {
        return verb.right() == Verb.Right.LOOK;
    }

    /**
     * Returns whether the command accepts POST. A read-only command does if it takes a file, which does not fit in a
     * URL.
     */
    public static boolean takesBody(Verb<?> verb) {
        return !isLook(verb)
                || verb.usage().arguments().stream().anyMatch(argument -> argument.type() == Usage.Type.FILE);
    }

    @Override
    public boolean serves(String path) {
        return path.startsWith(PREFIX);
    }

    @Override
    public int mostContent() {
        return CONTENT;
    }

    @Override
    public CompletionStage<Optional<HttpAnswer>> authorizeBody(HttpRequest head) {
        return administrators
                .only(head, Verb.Right.LOOK, caller -> HttpRoute.now(HttpAnswer.empty(HttpResponseStatus.CONTINUE)))
                .thenApply(answer ->
                        answer.status().equals(HttpResponseStatus.CONTINUE) ? Optional.empty() : Optional.of(answer));
    }

    @Override
    public CompletionStage<HttpAnswer> answer(HttpRequest request) {
        Verb<?> verb = verbs.get(request.path());
        Verb.Right needed = verb == null ? Verb.Right.LOOK : verb.right();
        return administrators.only(request, needed, caller -> admitted(request, verb, caller));
    }

    private CompletionStage<HttpAnswer> admitted(HttpRequest request, @Nullable Verb<?> verb, Caller caller) {
        if (verb == null) {
            return HttpRoute.now(JsonAnswer.error(
                    HttpResponseStatus.NOT_FOUND, "there is no such command; /api/openapi.json lists all commands"));
        }
        boolean get = isLook(verb) && request.method().equals("GET");
        if (!get && !(takesBody(verb) && request.method().equals("POST"))) {
            String allowed = !isLook(verb) ? "POST" : takesBody(verb) ? "GET, POST" : "GET";
            return HttpRoute.now(JsonAnswer.wrongMethod(request.method(), allowed));
        }
        if (!isLook(verb)) {
            log.info("client={} user={} runs \"{}\"", request.client().getHostString(), caller.name(), verb.words());
        }
        return desk.run(verb.right(), () -> run(verb, request, get, caller.right()))
                .exceptionally(CommandRoute::busy);
    }

    private static HttpAnswer run(Verb<?> verb, HttpRequest request, boolean get, Verb.Right right) {
        try {
            FieldCall.Outcome outcome = FieldCall.run(verb, get ? request.query() : BodyFields.of(request), right);
            HttpAnswer answer = JsonAnswer.of(status(outcome.exit()), outcome.json());
            for (String note : outcome.notes()) {
                answer = answer.with(
                        NOTE, URLEncoder.encode(note, StandardCharsets.UTF_8).replace("+", "%20"));
            }
            return answer;
        } catch (ConsoleException refused) {
            return JsonAnswer.error(status(refused.obstacle()), String.valueOf(refused.getMessage()));
        } catch (IllegalArgumentException unreadable) {
            return JsonAnswer.error(HttpResponseStatus.BAD_REQUEST, String.valueOf(unreadable.getMessage()));
        } catch (IOException | RuntimeException ours) {
            // The caller gets a summary of the internal error, and the log gets the stack trace.
            log.error("web: {} failed unexpectedly", verb.words(), ours);
            return JsonAnswer.error(
                    HttpResponseStatus.INTERNAL_SERVER_ERROR,
                    "internal error; see the node's log for details: " + ours);
        }
    }

    private static HttpResponseStatus status(int exit) {
        return switch (exit) {
            case 0 -> HttpResponseStatus.OK;
            case Check.NOBODY_SERVED -> HttpResponseStatus.SERVICE_UNAVAILABLE;
            default -> HttpResponseStatus.CONFLICT;
        };
    }

    private static HttpResponseStatus status(Obstacle obstacle) {
        return switch (obstacle) {
            case INVALID -> HttpResponseStatus.BAD_REQUEST;
            case FORBIDDEN -> HttpResponseStatus.FORBIDDEN;
            case MISSING -> HttpResponseStatus.NOT_FOUND;
            case CONFLICT -> HttpResponseStatus.CONFLICT;
            case BUSY -> HttpResponseStatus.SERVICE_UNAVAILABLE;
        };
    }

    private static HttpAnswer busy(Throwable failure) {
        Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
        if (cause instanceof RejectedExecutionException) {
            return JsonAnswer.error(
                    HttpResponseStatus.SERVICE_UNAVAILABLE,
                    "too many commands are running on this node; try again in a moment");
        }
        throw new IllegalStateException(cause);
    }
}
