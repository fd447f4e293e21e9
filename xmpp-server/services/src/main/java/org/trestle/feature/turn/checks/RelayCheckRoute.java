package org.trestle.feature.turn.checks;

import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import org.trestle.admin.web.body.JsonResponses;
import org.trestle.admin.web.body.JsonRoute;
import org.trestle.admin.web.login.AdminAuthenticator;
import org.trestle.base.budget.AccessRule;
import org.trestle.base.budget.HandlerPolicy;
import org.trestle.base.budget.RequestCost;
import org.trestle.feature.reachability.ExternalTrafficTracker;
import org.trestle.feature.turn.ClusterRelayRegistry;
import org.trestle.net.http.HttpRequest;
import org.trestle.net.http.HttpRoute;
import org.trestle.net.http.HttpRouteResponse;
import org.trestle.runtime.console.ConsoleCommand;
import org.trestle.runtime.relay.AdvertisedRelayStatus;
import org.trestle.xmpp.feature.ExtDiscoServiceProvider;
import tools.jackson.core.JsonGenerator;

/**
 * Serves {@code /api/relays}: the URLs of every relay for each transport, and a short-lived credential for the relay
 * check.
 */
public final class RelayCheckRoute implements JsonRoute {
    private static final Duration LIFETIME = Duration.ofMinutes(5);
    /** The user name that appears in the relays' statistics and refusals. */
    private final ClusterRelayRegistry relays;

    private final AdminAuthenticator administrators;
    private final boolean open;
    private final Predicate<InetAddress> outside;

    /**
     * @param open whether the route is available without a login
     * @param outside tests whether a client address is outside the firewall, so that the client can test the relay
     *     ports
     */
    public RelayCheckRoute(
            ClusterRelayRegistry relays,
            AdminAuthenticator administrators,
            boolean open,
            Predicate<InetAddress> outside) {
        this.outside = outside;
        this.relays = relays;
        this.administrators = administrators;
        this.open = open;
    }

    @Override
    public HandlerPolicy policy() {
        return (open ? AccessRule.EVERYONE : AccessRule.OPERATORS).costing(RequestCost.KEY_DERIVATION);
    }

    @Override
    public boolean serves(String path) {
        return path.equals("/api/relays");
    }

    @Override
    public CompletionStage<HttpRouteResponse> answer(HttpRequest request) {
        if (!request.method().equals("GET")) {
            return HttpRoute.now(JsonResponses.wrongMethod(request.method(), "GET"));
        }
        return open
                ? HttpRoute.now(listRelays(request))
                : administrators.authorize(
                        request, ConsoleCommand.Permission.LOOK, caller -> HttpRoute.now(listRelays(request)));
    }

    private HttpRouteResponse listRelays(HttpRequest request) {
        ExtDiscoServiceProvider.Login login = relays.login(ExternalTrafficTracker.RELAY_CHECK_ACCOUNT, LIFETIME);
        if (login == null) {
            return JsonResponses.error(
                    HttpResponseStatus.SERVICE_UNAVAILABLE,
                    "cannot issue credentials for the relays; allow them with \"turn "
                            + "short_term_credentials_mode enable\"");
        }
        String asked = request.parameter("address");
        InetAddress address =
                asked == null ? request.client().getAddress() : NetUtil.createInetAddressFromIpAddressString(asked);
        return JsonResponses.of(HttpResponseStatus.OK, json -> {
            json.writeBooleanProperty("outside", address != null && outside.test(address));
            json.writeStringProperty("address", request.client().getHostString());
            json.writeStringProperty("username", login.username());
            json.writeStringProperty("credential", login.password());
            json.writeArrayPropertyStart("relays");
            for (ClusterRelayRegistry.KnownRelay known : relays.all()) {
                // Relays on nodes that are down are included, so that the check reports them as unreachable.
                relay(json, known.relay());
            }
            json.writeEndArray();
        });
    }

    private static void relay(JsonGenerator json, AdvertisedRelayStatus relay) {
        json.writeStartObject();
        json.writeStringProperty("host", relay.host());
        json.writeStringProperty(
                "relayPorts",
                relay.relayPorts().first() + "-" + relay.relayPorts().last());
        json.writeArrayPropertyStart("ways");
        writeUrl(json, "udp", "turn", relay.host(), relay.port());
        writeUrl(json, "tcp", "turn", relay.host(), relay.port());
        writeUrl(json, "tls", "turns", relay.hostForTls(), relay.tlsPort());
        writeUrl(json, "tls", "turns", relay.hostForTls(), relay.sharedPort());
        json.writeEndArray();
        json.writeEndObject();
    }

    private static void writeUrl(JsonGenerator json, String kind, String scheme, String host, int port) {
        if (port == 0) {
            return;
        }
        String urlHost = host.contains(":") ? "[" + host + "]" : host;
        json.writeStartObject();
        json.writeStringProperty("kind", kind);
        json.writeNumberProperty("port", port);
        json.writeStringProperty(
                "url", scheme + ":" + urlHost + ":" + port + "?transport=" + (kind.equals("udp") ? "udp" : "tcp"));
        json.writeEndObject();
    }
}
