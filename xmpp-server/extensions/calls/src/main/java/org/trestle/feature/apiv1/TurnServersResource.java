package org.trestle.feature.apiv1;

import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.trestle.base.address.IdnConverter;
import org.trestle.base.address.TransportAddress;
import org.trestle.feature.turn.external.ExternalTurnServer;
import org.trestle.feature.turn.external.ExternalTurnServer.Field;
import org.trestle.feature.turn.external.ExternalTurnServerStatus;
import org.trestle.feature.turn.external.ExternalTurnServerStore;
import org.trestle.net.http.HttpRouteResponse;
import org.trestle.protocol.xml.Element;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.shell.ConsoleException;

/** The {@code turnServers} resource, which manages external TURN servers. */
final class TurnServersResource {
    static final String NO_SCOPE = "callBridge and callBridgeGroup are stored but have no effect";

    private static final String NAME = "turnServers";

    private final ExternalTurnServerStore relays;
    private final Supplier<Instant> clock;

    TurnServersResource(ExternalTurnServerStore relays, Supplier<Instant> clock) {
        this.relays = relays;
        this.clock = clock;
    }

    HttpRouteResponse get(ApiV1Request request) throws ApiV1Exception {
        ExternalTurnServer relay = existing(request);
        return noteScope(XmlResponses.ok(details(relay)), relay.values());
    }

    HttpRouteResponse status(ApiV1Request request) throws ApiV1Exception {
        return XmlResponses.ok(probe(existing(request)));
    }

    HttpRouteResponse update(ApiV1Request request) throws ApiV1Exception, ConsoleException {
        ExternalTurnServer relay = existing(request);
        Map<Field, String> changes = fields(request);
        Map<Field, String> after = new EnumMap<>(Field.class);
        after.putAll(relay.values());
        after.putAll(changes);
        requireAddress(after);
        done(relays.change(relay.id(), changes));
        return noteScope(XmlResponses.done(), after);
    }

    /** Clients get their relays from the cluster, not from a bridge. The note is a header, because scripts expect these bodies. */
    private static HttpRouteResponse noteScope(HttpRouteResponse response, Map<Field, String> values) {
        String scope = values.getOrDefault(Field.CALL_BRIDGE, "") + values.getOrDefault(Field.CALL_BRIDGE_GROUP, "");
        return scope.isEmpty() ? response : response.with("X-Trestle-Note", NO_SCOPE);
    }

    HttpRouteResponse delete(ApiV1Request request) throws ApiV1Exception, ConsoleException {
        done(relays.delete(existing(request).id()));
        return XmlResponses.done();
    }

    private ExternalTurnServer existing(ApiV1Request request) throws ApiV1Exception {
        ExternalTurnServer relay = relays.find(request.id());
        if (relay == null) {
            throw ApiV1Exception.unrecognized();
        }
        return relay;
    }

    private static <T> T done(CompletionStage<T> change) throws ConsoleException {
        return Await.done(change, Duration.ofSeconds(30));
    }

    HttpRouteResponse list(ApiV1Request request) throws ApiV1Exception {
        return XmlResponses.ok(request.list(
                NAME,
                relays.list(),
                relay -> relay.value(Field.SERVER_ADDRESS) + " " + relay.value(Field.CLIENT_ADDRESS),
                relay -> addresses(relay).build()));
    }

    HttpRouteResponse create(ApiV1Request request) throws ApiV1Exception, ConsoleException {
        Map<Field, String> values = fields(request);
        values.values().removeIf(String::isEmpty);
        requireAddress(values);
        ExternalTurnServer relay = done(relays.add(values));
        return noteScope(XmlResponses.created(NAME, relay.id()), values);
    }

    /**
     * Fails unless the server address or the client address is set. One is enough, because each defaults to the other.
     */
    private static void requireAddress(Map<Field, String> values) throws ApiV1Exception {
        if (values.getOrDefault(Field.SERVER_ADDRESS, "").isEmpty()
                && values.getOrDefault(Field.CLIENT_ADDRESS, "").isEmpty()) {
            throw ApiV1Exception.parameter(
                    Field.SERVER_ADDRESS.apiName(),
                    "valueMissing",
                    "a TURN server needs an address, such as turn.example.com");
        }
    }

    private static Map<Field, String> fields(ApiV1Request request) throws ApiV1Exception {
        Map<Field, String> fields = new EnumMap<>(Field.class);
        for (Map.Entry<String, String> given : request.form().entrySet()) {
            Field field = Field.of(given.getKey());
            if (field == null) {
                throw ApiV1Exception.parameter(
                        given.getKey(), "unrecognizedParameter", "a TURN server has no such field");
            }
            boolean isHost = field == Field.SERVER_ADDRESS || field == Field.CLIENT_ADDRESS;
            String value = isHost ? IdnConverter.host(given.getValue()) : given.getValue();
            if (!value.isEmpty() && !field.allows(value)) {
                throw ApiV1Exception.parameter(
                        field.apiName(), "valueInvalid", "the value is not valid for this field");
            }
            fields.put(field, value);
        }
        return fields;
    }

    private static Element.Builder addresses(ExternalTurnServer relay) {
        return XmlResponses.of("turnServer")
                .attribute("id", relay.id())
                .child(Field.SERVER_ADDRESS.apiName(), relay.value(Field.SERVER_ADDRESS))
                .child(Field.CLIENT_ADDRESS.apiName(), relay.value(Field.CLIENT_ADDRESS));
    }

    private static Element.Builder details(ExternalTurnServer relay) {
        Element.Builder element = addresses(relay);
        for (Field field : Field.values()) {
            String value = switch (field) {
                case SERVER_ADDRESS, CLIENT_ADDRESS, PASSWORD, SHARED_SECRET -> "";
                case REGISTRATIONS -> relay.values().getOrDefault(field, "0");
                case TYPE -> relay.type();
                default -> relay.value(field);
            };
            if (!value.isEmpty()) {
                element.child(field.apiName(), value);
            }
        }
        return element;
    }

    private Element.Builder probe(ExternalTurnServer relay) {
        ExternalTurnServerStatus condition = relays.condition(relay, clock.get());
        Element.Builder element =
                XmlResponses.of("turnServer").child("status", condition.status().apiName());
        condition.hosts().forEach(host -> element.child(host(host)));
        return element;
    }

    private static Element host(ExternalTurnServerStatus.Host host) {
        InetSocketAddress address = host.address();
        Element.Builder element = XmlResponses.of("host")
                .child("address", address.getAddress().getHostAddress())
                .child("portNumber", Integer.toString(address.getPort()))
                .child("reachable", Boolean.toString(host.found().answered()));
        if (host.found().answered()) {
            element.child("roundTripTimeMs", Long.toString(host.found().roundTripMillis()));
        }
        TransportAddress mapped = host.found().mapped();
        if (mapped != null) {
            element.child("mappedAddress", mapped.ip().getHostAddress())
                    .child("mappedPortNumber", Integer.toString(mapped.port()));
        }
        return element.build();
    }
}
