package org.trestle.bridge.janus;

import io.netty.channel.embedded.EmbeddedChannel;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.trestle.bridge.call.CallRegistry;
import org.trestle.bridge.call.CallStanzaHandler;
import org.trestle.bridge.link.BridgeClusterLink;
import org.trestle.bridge.mesh.MeshBackend;
import org.trestle.protocol.call.AdmissionTicket;
import org.trestle.protocol.call.CallProtocol;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;

/** One call in a {@link FakeJanus}. The test plays the server and the pages; the user {@code owner} owns the space. */
final class JanusCallFixture implements BridgeClusterLink {
    static final int CAPACITY = 12;

    private static final BareJid CALL = BareJid.of("call@cb1.example.com");
    private static final String SECRET = "secret";
    private static final Instant NOW = Instant.parse("2026-11-21T15:30:00Z");

    final JanusTurnCredentials relays = new JanusTurnCredentials(this);
    final JanusBackend backend;
    final CallRegistry registry;
    FakeJanus janus;

    /** The content of the server's answer to a request for services (XEP-0215). */
    String services = "";

    private final EmbeddedChannel timers = new EmbeddedChannel();
    private final List<Stanza> sent = new ArrayList<>();
    private final Map<String, String> sessions = new HashMap<>();
    private final CallStanzaHandler handler;
    private String instance = "";
    private long nanos;

    JanusCallFixture() {
        timers.freezeTime();
        backend = new JanusBackend(CAPACITY, new MeshBackend(), relays, timers.eventLoop(), () -> nanos);
        registry = new CallRegistry(this, SECRET, backend, () -> nanos);
        handler = new CallStanzaHandler(registry);
        registry.heartbeat();
        janus = new FakeJanus(timers.eventLoop());
        startJanus();
    }

    void startJanus() {
        janus = new FakeJanus(timers.eventLoop());
        janus.session.open().thenAccept(backend::started);
        janus.answerAll();
    }

    void advance(Duration time) {
        for (long second = 0; second < time.toSeconds(); second++) {
            nanos += TimeUnit.SECONDS.toNanos(1);
            timers.advanceTimeBy(1, TimeUnit.SECONDS);
            timers.runScheduledPendingTasks();
            janus.answerAll();
        }
    }

    String feed(String user) {
        return Objects.requireNonNull(sessions.get(user));
    }

    void join(String user, boolean audio) {
        sessions.put(user, UUID.randomUUID().toString());
        AdmissionTicket ticket = new AdmissionTicket(
                AdmissionTicket.Kind.ENTRY,
                "space",
                CALL.local(),
                "cb1",
                instance,
                user + "@example.com",
                user,
                user.equals("owner"),
                NOW.plus(Duration.ofHours(1)),
                feed(user),
                "link",
                user);
        Element proof = Element.of("ticket", CallProtocol.NAMESPACE)
                .text(ticket.sign(SECRET))
                .build();
        presence(user, audio, "camera", proof);
    }

    /** Joins, and establishes the sending connection. */
    void connect(String user) {
        connect(user, SampleSdp.OFFER_WITH_SCREEN);
    }

    void connect(String user, String offer) {
        join(user, true);
        publish(user, offer);
        janus.event(feed(user), "webrtcup", Map.of());
        janus.answerAll();
    }

    void presence(String user, boolean audio, String video, Element... more) {
        List<Element> content = new ArrayList<>(List.of(more));
        content.add(Element.parse("<nick xmlns='http://jabber.org/protocol/nick'>" + user + "</nick>"));
        content.add(Element.of("media", CallProtocol.NAMESPACE)
                .attribute("audio", audio ? "on" : "off")
                .attribute("video", video)
                .build());
        receive(Presence.of(
                Presence.Type.AVAILABLE, client(user), CALL.withResource(user), content.toArray(Element[]::new)));
    }

    void share(String user, boolean screen) {
        receive(Presence.of(
                Presence.Type.AVAILABLE,
                client(user),
                CALL.withResource(user),
                Element.parse("<nick xmlns='http://jabber.org/protocol/nick'>" + user + "</nick>"),
                Element.of("media", CallProtocol.NAMESPACE)
                        .attribute("screen", screen ? "on" : "off")
                        .build()));
    }

    void leave(String user) {
        receive(Presence.of(Presence.Type.UNAVAILABLE, client(user), CALL.withResource(user)));
    }

    String publish(String user, String sdp) {
        return request(user, JanusParticipant.element("publish").text(sdp));
    }

    /** Answers the latest offer. */
    String answer(String user) {
        List<Element> offers = received(user, "offer");
        Element offer = offers.get(offers.size() - 1);
        Element sdp = Objects.requireNonNull(offer.child("sdp", JanusParticipant.NAMESPACE));
        return request(
                user,
                JanusParticipant.element("answer")
                        .attribute("version", offer.attribute("version"))
                        .text(sdp.text()));
    }

    String request(String user, Element.Builder request) {
        return iq(user, request.attribute("session", feed(user)).build());
    }

    /** Sends a request to the call, and returns {@code result}, {@code pending} or the error condition. */
    String iq(String user, Element request) {
        String id = UUID.randomUUID().toString();
        receive(Iq.of(Iq.Type.SET, client(user), CALL, id, request));
        return sent.stream()
                .filter(stanza -> id.equals(stanza.id()))
                .map(stanza -> {
                    Element error = stanza.child("error", Namespaces.CLIENT);
                    return error == null ? "result" : error.children().get(0).name();
                })
                .findFirst()
                .orElse("pending");
    }

    /** Returns the elements with this name that the bridge has sent to a user. */
    List<Element> received(String user, String name) {
        String namespace = name.equals("rejoin") ? CallProtocol.NAMESPACE : JanusParticipant.NAMESPACE;
        return sent.stream()
                .filter(stanza -> client(user).equals(stanza.to()) && !stanza.isError())
                .map(stanza -> stanza.child(name, namespace))
                .filter(Objects::nonNull)
                .toList();
    }

    private static Jid client(String user) {
        return Jid.of(user + "@example.com/web");
    }

    private void receive(Stanza stanza) {
        handler.handle(stanza);
        janus.answerAll();
    }

    @Override
    public DomainJid domain() {
        return DomainJid.of(CALL.domain());
    }

    @Override
    public void send(Stanza stanza) {
        sent.add(stanza);
    }

    @Override
    public CompletionStage<Iq> ask(Jid from, Iq.Type type, Element request) {
        instance = Objects.requireNonNullElse(request.attribute("instance"), instance);
        String content = switch (request.name()) {
            case "services" -> services;
            case "credentials" -> "<service type='turn' host='h' username='" + from + "' password='own'/>";
            default -> "<call id='call' locked='false' members='0' waiting='0' seats='0' grants='link'/>";
        };
        Element answer = Element.parse("<" + request.name() + " xmlns='" + request.namespace() + "' time='"
                + NOW.toEpochMilli() + "'>" + content + "</" + request.name() + ">");
        return CompletableFuture.completedFuture(Iq.of(Iq.Type.RESULT, null, from, "1", answer));
    }
}
