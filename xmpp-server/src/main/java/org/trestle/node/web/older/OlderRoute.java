package org.trestle.node.web.older;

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
import org.trestle.node.alarms.AllAlarms;
import org.trestle.node.console.Verb;
import org.trestle.node.settings.SharedSettings;
import org.trestle.node.shell.ConsoleException;
import org.trestle.node.turn.other.OtherRelays;
import org.trestle.node.web.api.Desk;
import org.trestle.node.web.login.Administrators;
import org.trestle.turn.journal.Printable;

/** Serves {@code /api/v1/…} to administrators. */
public final class OlderRoute implements HttpRoute {
    static final String PREFIX = "/api/v1/";

    private static final Logger log = LoggerFactory.getLogger(OlderRoute.class);
    private static final int CONTENT = 65_536;

    private final Administrators administrators;
    private final Desk desk;
    private final Map<String, Resource> resources;

    /** The dependencies of the API. */
    public record Parts(
            Cluster cluster,
            SharedSettings settings,
            CallBridges callBridges,
            OtherRelays relays,
            AllAlarms alarms,
            Supplier<Instant> clock) {}

    /** Handles one path and the paths below it. It may block. */
    interface Resource {
        HttpAnswer answer(OlderRequest request) throws FailureDetails, ConsoleException;
    }

    public OlderRoute(Parts with, Administrators administrators, Desk desk) {
        this.administrators = administrators;
        this.desk = desk;
        this.resources = Map.of(
                TurnServers.NAME,
                new TurnServers(with.relays(), with.clock()),
                "system/configuration/xmpp",
                new BridgeSettings(with.cluster(), with.settings(), with.callBridges()),
                "system/alarms",
                new AlarmList(with.alarms()));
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
    public HttpAnswer refusal(HttpResponseStatus status, String why) {
        return FailureDetails.operation(status, why).answer();
    }

    @Override
    public CompletionStage<HttpAnswer> answer(HttpRequest request) {
        Verb.Right needed = request.method().equals("GET") ? Verb.Right.LOOK : Verb.Right.CHANGE;
        return administrators.only(request, needed, caller -> {
            if (needed == Verb.Right.CHANGE) {
                log.info(
                        "client={} user={} sends {} {}",
                        request.client().getHostString(),
                        caller.name(),
                        request.method(),
                        Printable.of(request.path()));
            }
            return desk.run(needed, () -> run(request))
                    .exceptionally(full -> FailureDetails.busy(
                                    "too many requests are running on this node; try again in a moment")
                            .answer());
        });
    }

    private HttpAnswer run(HttpRequest request) {
        try {
            String below = request.path().substring(PREFIX.length());
            OlderRequest read = OlderRequest.of(request, below);
            boolean isRelay = below.startsWith(TurnServers.NAME + "/");
            Resource resource = resources.get(isRelay ? TurnServers.NAME : below);
            if (resource == null) {
                throw FailureDetails.unrecognized();
            }
            return resource.answer(read);
        } catch (FailureDetails failure) {
            return failure.answer();
        } catch (ConsoleException refused) {
            return FailureDetails.of(refused).answer();
        }
    }

    static FailureDetails wrongMethod(OlderRequest request) {
        return FailureDetails.operation(
                HttpResponseStatus.METHOD_NOT_ALLOWED, request.method() + " is not allowed for this URL");
    }
}
