package org.trestle.admin.web.api;

import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.admin.web.body.JsonResponses;
import org.trestle.admin.web.body.JsonRoute;
import org.trestle.admin.web.body.RequestBodyParser;
import org.trestle.admin.web.login.AdminAuthenticator;
import org.trestle.admin.web.login.AdminPrincipal;
import org.trestle.base.budget.AccessRule;
import org.trestle.base.budget.HandlerPolicy;
import org.trestle.base.budget.RequestCost;
import org.trestle.base.error.ErrorCategory;
import org.trestle.net.http.HttpRequest;
import org.trestle.net.http.HttpRoute;
import org.trestle.net.http.HttpRouteResponse;
import org.trestle.runtime.console.ApiCommandCall;
import org.trestle.runtime.console.CheckResult;
import org.trestle.runtime.console.CommandCatalog;
import org.trestle.runtime.console.ConsoleCommand;
import org.trestle.runtime.console.Usage;
import org.trestle.runtime.shell.ConsoleException;

/** Runs console commands for authorized callers at {@code /api/v2/…}. */
public final class CommandRoute implements JsonRoute {
    static final String PREFIX = "/api/v2/";

    /** The response header for a command's additional notes. There is one percent-encoded header per line. */
    static final String NOTE_HEADER = "x-trestle-note";

    private static final Logger log = LoggerFactory.getLogger(CommandRoute.class);
    /** The maximum body size in bytes, enough for a file with 100,000 users. */
    private static final int MAX_BODY_BYTES = 4 << 20;

    private final CommandCatalog verbs;

    /** The commands that have been requested, by their paths. */
    private final Map<String, ConsoleCommand<?>> known = new ConcurrentHashMap<>();

    private final AdminAuthenticator administrators;
    private final WebCommandExecutor executor;

    public CommandRoute(CommandCatalog verbs, AdminAuthenticator administrators, WebCommandExecutor executor) {
        this.verbs = verbs;
        this.administrators = administrators;
        this.executor = executor;
    }

    public static String path(ConsoleCommand<?> verb) {
        return PREFIX + verb.words().replace(' ', '/');
    }

    /** Returns whether the command is read-only, and therefore accepts GET. */
    public static boolean isReadOnly(ConsoleCommand<?> verb) {
        return verb.permission() == ConsoleCommand.Permission.LOOK;
    }

    /**
     * Returns whether the command accepts POST. All modifying commands do. A read-only command does only if it takes a
     * file, which does not fit in a URL.
     */
    public static boolean takesBody(ConsoleCommand<?> verb) {
        return !isReadOnly(verb)
                || verb.usage().arguments().stream().anyMatch(argument -> argument.type() == Usage.Type.FILE);
    }

    @Override
    public HandlerPolicy policy() {
        return AccessRule.OPERATORS.costing(RequestCost.COMMAND);
    }

    /** Adds a line that the console would print to standard error. */
    public static HttpRouteResponse withNote(HttpRouteResponse response, String note) {
        return response.with(
                NOTE_HEADER, URLEncoder.encode(note, StandardCharsets.UTF_8).replace("+", "%20"));
    }

    @Override
    public boolean serves(String path) {
        return path.startsWith(PREFIX);
    }

    @Override
    public int maxBodyBytes() {
        return MAX_BODY_BYTES;
    }

    @Override
    public CompletionStage<Optional<HttpRouteResponse>> authorizeBody(HttpRequest head) {
        return administrators
                .authorize(
                        head,
                        ConsoleCommand.Permission.LOOK,
                        caller -> HttpRoute.now(HttpRouteResponse.empty(HttpResponseStatus.CONTINUE)))
                .thenApply(answer ->
                        answer.status().equals(HttpResponseStatus.CONTINUE) ? Optional.empty() : Optional.of(answer));
    }

    @Override
    public CompletionStage<HttpRouteResponse> answer(HttpRequest request) {
        return administrators.authorize(
                request,
                ConsoleCommand.Permission.LOOK,
                caller -> find(request, caller)
                        .thenCompose(verb -> dispatch(request, verb.orElse(null), caller))
                        .exceptionally(CommandRoute::busy));
    }

    /** The first search for a command can build its group, so it runs in the pool that the command will probably use. */
    private CompletionStage<Optional<ConsoleCommand<?>>> find(HttpRequest request, AdminPrincipal caller) {
        ConsoleCommand<?> verb = known.get(request.path());
        if (verb != null) {
            return CompletableFuture.completedFuture(Optional.of(verb));
        }
        return executor.run(request.method().equals("GET") ? ConsoleCommand.Permission.LOOK : caller.right(), () -> {
            Optional<ConsoleCommand<?>> found = Optional.ofNullable(verbs.named(
                    List.of(request.path().substring(PREFIX.length()).split("/", -1))));
            found.ifPresent(command -> known.put(request.path(), command));
            return found;
        });
    }

    private CompletionStage<HttpRouteResponse> dispatch(
            HttpRequest request, @Nullable ConsoleCommand<?> verb, AdminPrincipal caller) {
        if (verb == null) {
            return HttpRoute.now(JsonResponses.error(
                    HttpResponseStatus.NOT_FOUND, "there is no such command; /api/openapi.json lists all commands"));
        }
        if (!caller.right().covers(verb.permission())) {
            return HttpRoute.now(administrators.readOnlyError(caller));
        }
        boolean get = isReadOnly(verb) && request.method().equals("GET");
        if (!get && !(takesBody(verb) && request.method().equals("POST"))) {
            String allowed = !isReadOnly(verb) ? "POST" : takesBody(verb) ? "GET, POST" : "GET";
            return HttpRoute.now(JsonResponses.wrongMethod(request.method(), allowed));
        }
        if (get ? request.content().length > 0 : !request.query().isEmpty()) {
            return HttpRoute.now(JsonResponses.error(
                    HttpResponseStatus.BAD_REQUEST,
                    get
                            ? "a GET request takes its parameters in the URL and must not have a body"
                            : "a POST request takes its parameters in the body and must not have a query string"));
        }
        if (!isReadOnly(verb)) {
            log.info("client={} user={} runs \"{}\"", request.client().getHostString(), caller.name(), verb.words());
        }
        return executor.run(verb.permission(), () -> run(verb, request, get, caller));
    }

    private static HttpRouteResponse run(
            ConsoleCommand<?> verb, HttpRequest request, boolean get, AdminPrincipal caller) {
        try {
            ApiCommandCall.Outcome outcome = ApiCommandCall.run(
                    verb, get ? request.query() : RequestBodyParser.of(request), caller.name(), caller.right());
            HttpRouteResponse answer = JsonResponses.of(status(outcome.exit()), outcome.json());
            for (String note : outcome.notes()) {
                answer = withNote(answer, note);
            }
            return answer;
        } catch (ConsoleException refused) {
            HttpRouteResponse answer = JsonResponses.error(
                    status(refused.category()), refused.code(), String.valueOf(refused.getMessage()));
            return refused.isPreview() ? answer.with(JsonResponses.REASON_HEADER, "preview") : answer;
        } catch (IllegalArgumentException unreadable) {
            return JsonResponses.error(HttpResponseStatus.BAD_REQUEST, String.valueOf(unreadable.getMessage()));
        } catch (IOException | RuntimeException unexpected) {
            // The caller gets a summary of the internal error, and the log gets the stack trace.
            log.error("web: {} failed unexpectedly", verb.words(), unexpected);
            return JsonResponses.error(
                    HttpResponseStatus.INTERNAL_SERVER_ERROR,
                    "internal error; see the node's log for details: " + unexpected);
        }
    }

    private static HttpResponseStatus status(int exit) {
        return switch (exit) {
            case 0, CheckResult.EXIT_INCOMPLETE -> HttpResponseStatus.OK;
            case CheckResult.EXIT_NOT_SERVING -> HttpResponseStatus.SERVICE_UNAVAILABLE;
            default -> HttpResponseStatus.CONFLICT;
        };
    }

    private static HttpResponseStatus status(ErrorCategory category) {
        return switch (category) {
            case INVALID -> HttpResponseStatus.BAD_REQUEST;
            case FORBIDDEN -> HttpResponseStatus.FORBIDDEN;
            case MISSING -> HttpResponseStatus.NOT_FOUND;
            case CONFLICT -> HttpResponseStatus.CONFLICT;
            case BUSY -> HttpResponseStatus.SERVICE_UNAVAILABLE;
        };
    }

    private static HttpRouteResponse busy(Throwable failure) {
        Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
        if (cause instanceof RejectedExecutionException) {
            return JsonResponses.error(
                    HttpResponseStatus.SERVICE_UNAVAILABLE,
                    "too many commands are running on this node; try again in a moment");
        }
        throw new IllegalStateException(cause);
    }
}
