package org.trestle.node.web.older;

import io.netty.handler.codec.http.HttpResponseStatus;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.trestle.net.http.HttpAnswer;
import org.trestle.node.console.Await;
import org.trestle.node.shell.ConsoleException;
import org.trestle.node.turn.other.OtherRelay;
import org.trestle.node.turn.other.OtherRelay.Field;
import org.trestle.node.turn.other.OtherRelays;
import org.trestle.node.turn.other.RelayCondition;
import org.trestle.turn.stun.TransportAddress;
import org.trestle.xmpp.xml.Element;

/** The {@code turnServers} resource, which manages external TURN servers. */
final class TurnServers implements OlderRoute.Resource {
    static final String NAME = "turnServers";

    private final OtherRelays relays;
    private final Supplier<Instant> clock;

    TurnServers(OtherRelays relays, Supplier<Instant> clock) {
        this.relays = relays;
        this.clock = clock;
    }

    @Override
    public HttpAnswer answer(OlderRequest request) throws FailureDetails, ConsoleException {
        List<String> path = request.path();
        if (path.size() == 1) {
            return switch (request.method()) {
                case "GET" -> list(request);
                case "POST" -> create(request);
                default -> throw OlderRoute.wrongMethod(request);
            };
        }
        OtherRelay relay = relays.find(path.get(1));
        if (relay == null
                || path.size() > 3
                || (path.size() == 3 && !path.get(2).equals("status"))) {
            throw FailureDetails.unrecognized();
        }
        if (path.size() == 3) {
            if (!request.method().equals("GET")) {
                throw OlderRoute.wrongMethod(request);
            }
            return Xml.answer(HttpResponseStatus.OK, status(relay));
        }
        return switch (request.method()) {
            case "GET" -> Xml.answer(HttpResponseStatus.OK, whole(relay));
            case "PUT" -> {
                Map<Field, String> changes = fields(request);
                Map<Field, String> after = new EnumMap<>(Field.class);
                after.putAll(relay.values());
                after.putAll(changes);
                needsAddress(after);
                done(relays.change(relay.id(), changes));
                yield Xml.done();
            }
            case "DELETE" -> {
                done(relays.delete(relay.id()));
                yield Xml.done();
            }
            default -> throw OlderRoute.wrongMethod(request);
        };
    }

    private static <T> T done(CompletionStage<T> change) throws ConsoleException {
        return Await.done(change, Duration.ofSeconds(30));
    }

    private HttpAnswer list(OlderRequest request) throws FailureDetails {
        return Xml.answer(
                HttpResponseStatus.OK,
                request.list(
                        NAME,
                        relays.list(),
                        relay -> relay.value(Field.SERVER_ADDRESS) + " " + relay.value(Field.CLIENT_ADDRESS),
                        relay -> addresses(relay).build()));
    }

    private HttpAnswer create(OlderRequest request) throws FailureDetails, ConsoleException {
        Map<Field, String> values = fields(request);
        values.values().removeIf(String::isEmpty);
        needsAddress(values);
        OtherRelay relay = done(relays.add(values));
        return Xml.done().with("Location", OlderRoute.PREFIX + NAME + "/" + relay.id());
    }

    /** Requires at least one of the two addresses, since each is the default for the other. */
    private static void needsAddress(Map<Field, String> values) throws FailureDetails {
        if (values.getOrDefault(Field.SERVER_ADDRESS, "").isEmpty()
                && values.getOrDefault(Field.CLIENT_ADDRESS, "").isEmpty()) {
            throw FailureDetails.parameter(
                    Field.SERVER_ADDRESS.word(),
                    "valueMissing",
                    "a TURN server needs an address, such as turn.example.com");
        }
    }

    private static Map<Field, String> fields(OlderRequest request) throws FailureDetails {
        Map<Field, String> fields = new EnumMap<>(Field.class);
        for (Map.Entry<String, String> given : request.form().entrySet()) {
            Field field = Field.of(given.getKey());
            if (field == null) {
                throw FailureDetails.parameter(
                        given.getKey(), "unrecognizedParameter", "a TURN server has no such field");
            }
            if (!given.getValue().isEmpty() && !field.allows(given.getValue())) {
                throw FailureDetails.parameter(field.word(), "valueInvalid", "the value is not valid for this field");
            }
            fields.put(field, given.getValue());
        }
        return fields;
    }

    private static Element.Builder addresses(OtherRelay relay) {
        return Xml.of("turnServer")
                .attribute("id", relay.id())
                .child(Field.SERVER_ADDRESS.word(), relay.value(Field.SERVER_ADDRESS))
                .child(Field.CLIENT_ADDRESS.word(), relay.value(Field.CLIENT_ADDRESS));
    }

    private static Element.Builder whole(OtherRelay relay) {
        Element.Builder element = addresses(relay);
        for (Field field : Field.values()) {
            String value = switch (field) {
                case SERVER_ADDRESS, CLIENT_ADDRESS, PASSWORD, SHARED_SECRET -> "";
                case REGISTRATIONS -> relay.values().getOrDefault(field, "0");
                case TYPE -> relay.type();
                default -> relay.value(field);
            };
            if (!value.isEmpty()) {
                element.child(field.word(), value);
            }
        }
        return element;
    }

    private Element.Builder status(OtherRelay relay) {
        RelayCondition condition = relays.condition(relay, clock.get());
        Element.Builder element =
                Xml.of("turnServer").child("status", condition.status().word());
        condition.hosts().forEach(host -> element.child(host(host)));
        return element;
    }

    private static Element host(RelayCondition.Host host) {
        InetSocketAddress address = host.address();
        Element.Builder element = Xml.of("host")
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
