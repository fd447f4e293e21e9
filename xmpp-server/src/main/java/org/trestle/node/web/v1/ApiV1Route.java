package org.trestle.node.web.v1;

import io.netty.handler.codec.http.HttpResponseStatus;
import java.time.Instant;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.auth.callbridge.CallBridges;
import org.trestle.cluster.api.Cluster;
import org.trestle.net.http.HttpAnswer;
import org.trestle.net.http.HttpRequest;
import org.trestle.net.http.HttpRoute;
import org.trestle.node.console.ConsoleCommand;
import org.trestle.node.diagnostics.alarms.AlarmCollector;
import org.trestle.node.settings.SharedSettings;
import org.trestle.node.shell.ConsoleException;
import org.trestle.node.turn.external.ExternalTurnServerStore;
import org.trestle.node.web.api.WebCommandExecutor;
import org.trestle.node.web.login.AdminAuthenticator;
import org.trestle.turn.journal.TerminalEscaper;

/** Serves {@code /api/v1/…} to administrators. */
public final class ApiV1Route implements HttpRoute {
    static final String PREFIX = "/api/v1/";

    private static final Logger log = LoggerFactory.getLogger(ApiV1Route.class);
    private static final int MAX_BODY_BYTES = 65_536;

    private final AdminAuthenticator administrators;
    private final WebCommandExecutor executor;
    private final Map<String, Resource> resources;

    /** The dependencies of the API. */
    public record Parts(
            Cluster cluster,
            SharedSettings settings,
            CallBridges callBridges,
            ExternalTurnServerStore relays,
            AlarmCollector alarms,
            Supplier<Instant> clock) {}

    /** Handles one path and the paths below it. It may block. */
    interface Resource {
        HttpAnswer answer(ApiV1Request request) throws ApiV1Exception, ConsoleException;
    }

    public ApiV1Route(Parts with, AdminAuthenticator administrators, WebCommandExecutor executor) {
        this.administrators = administrators;
        this.executor = executor;
        this.resources = Map.of(
                TurnServersResource.NAME,
                new TurnServersResource(with.relays(), with.clock()),
                "system/configuration/xmpp",
                new XmppConfigurationResource(with.cluster(), with.settings(), with.callBridges()),
                "system/alarms",
                new AlarmsResource(with.alarms()));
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
    public HttpAnswer refusal(HttpResponseStatus status, String why) {
        return ApiV1Exception.operation(status, why).answer();
    }

    @Override
    public CompletionStage<HttpAnswer> answer(HttpRequest request) {
        ConsoleCommand.Permission needed =
                request.method().equals("GET") ? ConsoleCommand.Permission.LOOK : ConsoleCommand.Permission.CHANGE;
        return administrators.authorize(request, needed, caller -> {
            if (needed == ConsoleCommand.Permission.CHANGE) {
                log.info(
                        "client={} user={} sends {} {}",
                        request.client().getHostString(),
                        caller.name(),
                        request.method(),
                        TerminalEscaper.of(request.path()));
            }
            return executor.run(needed, () -> run(request))
                    .exceptionally(full -> ApiV1Exception.busy(
                                    "too many requests are running on this node; try again in a moment")
                            .answer());
        });
    }

    private HttpAnswer run(HttpRequest request) {
        try {
            String subPath = request.path().substring(PREFIX.length());
            ApiV1Request read = ApiV1Request.of(request, subPath);
            boolean isRelay = subPath.startsWith(TurnServersResource.NAME + "/");
            Resource resource = resources.get(isRelay ? TurnServersResource.NAME : subPath);
            if (resource == null) {
                throw ApiV1Exception.unrecognized();
            }
            return resource.answer(read);
        } catch (ApiV1Exception failure) {
            return failure.answer();
        } catch (ConsoleException refused) {
            return ApiV1Exception.of(refused).answer();
        }
    }

    static ApiV1Exception wrongMethod(ApiV1Request request) {
        return ApiV1Exception.operation(
                HttpResponseStatus.METHOD_NOT_ALLOWED, request.method() + " is not allowed for this URL");
    }
}
