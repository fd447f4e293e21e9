package org.trestle.bridge.call;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.trestle.bridge.link.BridgeClusterLink;
import org.trestle.bridge.mesh.MeshBackend;
import org.trestle.protocol.call.AdmissionTicket;
import org.trestle.protocol.call.CallProtocol;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;

/**
 * One call on a bridge whose server and clients the test plays. A user's name is also its nickname and, without digits, its network, and the user
 * {@code owner} owns the space. Each action returns the stanzas that the bridge sent in response.
 */
final class ScriptedCall implements BridgeClusterLink {
    static final String NS = " xmlns='" + CallProtocol.NAMESPACE + "'";

    private static final String SECRET = "secret";
    private static final BareJid CALL = BareJid.of("call@cb1.example.com");

    boolean connected = true;
    boolean claimed = true;
    boolean waitingRoom;
    long backlogBytes;
    DomainJid server = DomainJid.of("example.com");

    private boolean locked;

    private final List<Stanza> sent = new ArrayList<>();
    private final CallRegistry registry;
    private final CallStanzaHandler handler;
    private long nanos;
    private String instance = "";

    ScriptedCall() {
        registry = new CallRegistry(this, SECRET, new MeshBackend(), () -> nanos);
        handler = new CallStanzaHandler(registry);
        heartbeat();
    }

    /** Returns the condition of the first stanza, or {@code none} if it is not an error. */
    static String condition(List<Stanza> stanzas) {
        Element error = stanzas.get(0).child("error", Namespaces.CLIENT);
        return error == null ? "none" : error.children().get(0).name();
    }

    static String route(Stanza stanza) {
        return Objects.requireNonNull(stanza.from()).resource() + " to "
                + Objects.requireNonNull(stanza.to()).local();
    }

    static Jid client(String user) {
        return Jid.of(user + "@example.com/web");
    }

    private Instant now() {
        return Instant.parse("2026-11-21T15:30:00Z").plusNanos(nanos);
    }

    void advance(Duration time) {
        nanos += time.toNanos();
    }

    String ticket(String user, AdmissionTicket.Kind kind) {
        return new AdmissionTicket(
                        kind,
                        "space",
                        CALL.local(),
                        "cb1",
                        instance,
                        user + "@example.com",
                        user,
                        user.equals("owner"),
                        now().plus(AdmissionTicket.LIFETIME),
                        UUID.randomUUID().toString(),
                        "",
                        user.replaceAll("[0-9]", ""))
                .sign(SECRET);
    }

    List<Stanza> join(String user) {
        return presence(user, user, ticket(user, AdmissionTicket.Kind.ENTRY));
    }

    List<Stanza> joinAndHoldSeat(String user) {
        Element nick = Element.of("nick", ParticipantState.NICK).text(user).build();
        Element proof = Element.parse(
                "<ticket" + NS + " hold='true'>" + ticket(user, AdmissionTicket.Kind.ENTRY) + "</ticket>");
        return receive(Presence.of(Presence.Type.AVAILABLE, client(user), CALL.withResource(user), nick, proof));
    }

    /** @param name XML text */
    List<Stanza> presence(String user, String name, String ticket) {
        Element nick = Element.parse("<nick xmlns='" + ParticipantState.NICK + "'>" + name + "</nick>");
        Element proof =
                Element.parse(ticket.isEmpty() ? "<none" + NS + "/>" : "<ticket" + NS + ">" + ticket + "</ticket>");
        return receive(Presence.of(Presence.Type.AVAILABLE, client(user), CALL.withResource(user), nick, proof));
    }

    void leave(String user) {
        receive(Presence.of(Presence.Type.UNAVAILABLE, client(user), CALL.withResource(user)));
    }

    /** @param nickname the recipient, or empty for the call itself */
    List<Stanza> iq(String user, String nickname, String request) {
        Jid to = nickname.isEmpty() ? CALL : CALL.withResource(nickname);
        return receive(Iq.of(Iq.Type.SET, client(user), to, "1", Element.parse(request)));
    }

    List<Stanza> chat(String user, String id, String text) {
        Payload body =
                Payload.of(Element.of("body", Namespaces.CLIENT).text(text).build());
        return receive(new Message(Message.Type.GROUPCHAT, CALL, client(user), id, null, body));
    }

    /** Returns a stanza to the bridge, as the server does if its recipient has no session. */
    List<Stanza> bounce(Stanza stanza) {
        return receive(Objects.requireNonNull(
                StanzaError.of(StanzaError.Condition.SERVICE_UNAVAILABLE).error(stanza)));
    }

    List<Stanza> heartbeat() {
        sent.clear();
        registry.heartbeat().toCompletableFuture().join();
        return List.copyOf(sent);
    }

    @Override
    public DomainJid server() {
        return server;
    }

    List<Stanza> receive(Stanza stanza) {
        sent.clear();
        handler.handle(stanza);
        return List.copyOf(sent);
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
    public long backlogBytes() {
        return backlogBytes;
    }

    @Override
    public CompletionStage<Iq> ask(Jid from, Iq.Type type, Element request) {
        if (!connected) {
            return CompletableFuture.failedFuture(new IllegalStateException("no node is connected"));
        }
        instance = Objects.requireNonNullElse(request.attribute("instance"), instance);
        locked = request.attribute("locked") == null ? locked : "true".equals(request.attribute("locked"));
        String more = " waiting-room='" + waitingRoom + "' waiting='0' seats='0' grants=''";
        Element claims = Element.parse("<" + request.name() + NS + " time='" + now().toEpochMilli() + "'>"
                + (claimed ? "<call id='call' locked='" + locked + "' members='0'" + more + "/>" : "") + "</"
                + request.name() + ">");
        return CompletableFuture.completedFuture(Iq.of(Iq.Type.RESULT, null, domain(), "1", claims));
    }
}
