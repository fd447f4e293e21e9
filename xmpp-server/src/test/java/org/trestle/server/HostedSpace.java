package org.trestle.server;

import static org.trestle.feature.calls.SpaceFixture.await;

import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.bridge.call.CallRegistry;
import org.trestle.bridge.call.CallStanzaHandler;
import org.trestle.bridge.link.BridgeClusterLink;
import org.trestle.bridge.mesh.MeshBackend;
import org.trestle.feature.calls.live.AdmissionResult;
import org.trestle.feature.calls.live.CallAdmission;
import org.trestle.feature.calls.space.MeetingSpace;
import org.trestle.feature.calls.space.MeetingSpaceField;
import org.trestle.feature.calls.space.MeetingSpaceStore;
import org.trestle.protocol.call.CallProtocol;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;

/** One space on a real node with the real call bridge, which runs on the test's thread. The user {@code owner} owns the space. */
final class HostedSpace implements AutoCloseable {
    static final String NS = " xmlns='" + CallProtocol.NAMESPACE + "'";
    static final String LINK = "call='1000' secret='link-secret'";
    static final String PASSCODE = "call='1000' passcode='2468'";

    private static final Jid SERVER = Jid.of(TestCluster.DOMAIN);

    final TestCluster cluster = new TestCluster(1).withReplication();
    final TestCluster.Node node = cluster.node(0);
    final MeetingSpaceStore spaces = new MeetingSpaceStore(node.tables, new SecureRandom());
    final MeetingSpace space;

    private Bridge bridge;

    HostedSpace() throws Exception {
        addUser("owner");
        space = await(spaces.add(
                Map.of(
                        MeetingSpaceField.NAME, "Planning",
                        MeetingSpaceField.CALL_ID, "1000",
                        MeetingSpaceField.PASSCODE, "2468",
                        MeetingSpaceField.SECRET, "link-secret",
                        MeetingSpaceField.OWNER_JID, "owner@" + TestCluster.DOMAIN),
                MeetingSpaceStore.Generate.NOTHING));
        bridge = new Bridge("cb1", "secret-of-cb1");
        heartbeat();
    }

    private void addUser(String name) {
        if (!node.accounts.exists(name + "@" + TestCluster.DOMAIN)) {
            await(node.accounts.add(name + "@" + TestCluster.DOMAIN, "password", false));
        }
    }

    void set(MeetingSpaceField field, String value) {
        await(spaces.change(space.id(), Map.of(field, value), MeetingSpaceStore.Generate.NOTHING));
    }

    /** Kills the bridge, and starts one with this name. */
    void replaceBridge(String name) throws Exception {
        replaceBridge(name, "secret-of-" + name);
    }

    void replaceBridge(String name, String secret) throws Exception {
        bridge.peer.closeStream();
        cluster.settle();
        bridge = new Bridge(name, secret);
        heartbeat();
    }

    void heartbeat() throws Exception {
        bridge.registry.heartbeat();
        settle();
    }

    /** Advances the time, with a heartbeat every two seconds. */
    void advance(Duration time) throws Exception {
        for (long second = 0; second < time.toSeconds(); second += 2) {
            cluster.timers.advance(Duration.ofSeconds(2));
            heartbeat();
        }
    }

    /** Delivers stanzas until neither the node nor the bridge has anything left to do. */
    void settle() throws Exception {
        boolean busy = true;
        while (busy) {
            cluster.settle();
            cluster.settle();
            busy = false;
            for (Stanza stanza = bridge.peer.next(); stanza != null; stanza = bridge.peer.next()) {
                bridge.receive(stanza);
                busy = true;
            }
        }
    }

    Person person(String name) throws Exception {
        addUser(name);
        return new Person(name);
    }

    @Override
    public void close() throws Exception {
        cluster.close();
    }

    static String outcome(Stanza answer) {
        Element error = answer.child("error", Namespaces.CLIENT);
        return error == null ? "ok" : error.children().get(0).name();
    }

    /** A user with a browser tab. */
    final class Person {
        final String name;
        Peer peer;
        String call = "";
        String nickname = "";
        String ticket = "";
        String receipt = "";

        /** The children of the join presence, besides the name and the ticket. */
        String state = "<media" + NS + " audio='on' video='camera'/>";

        private final List<Stanza> inbox = new ArrayList<>();

        private Person(String name) throws Exception {
            this.name = name;
            this.peer = node.client(name, null);
        }

        /** Returns what has arrived since the last call, as XML. */
        String received() throws Exception {
            collect();
            StringBuilder text = new StringBuilder();
            inbox.forEach(stanza -> text.append(stanza.typeText())
                    .append(' ')
                    .append(stanza.content().xml())
                    .append('\n'));
            inbox.clear();
            return text.toString().replace('"', '\'');
        }

        private void collect() throws Exception {
            settle();
            for (Stanza stanza = peer.next(); stanza != null; stanza = peer.next()) {
                inbox.add(stanza);
                Element self = stanza.child("participant", CallProtocol.NAMESPACE);
                Element confirmation = self == null ? null : self.firstChild();
                if (confirmation != null) {
                    receipt = Objects.requireNonNull(confirmation.attribute("receipt"));
                }
            }
        }

        Stanza ask(Iq.Type type, Jid to, String request) throws Exception {
            String id = UUID.randomUUID().toString();
            peer.send(Iq.of(type, null, to, id, Element.parse(request)));
            for (int round = 0; round < 100; round++) {
                collect();
                for (Stanza stanza : inbox) {
                    if (id.equals(stanza.id())) {
                        return stanza;
                    }
                }
            }
            throw new AssertionError("no answer to " + request);
        }

        String moderate(String action, @Nullable Person target) throws Exception {
            String whom = target == null ? "" : " nickname='" + target.nickname + "'";
            return outcome(ask(Iq.Type.SET, Jid.of(call), "<moderate" + NS + " action='" + action + "'" + whom + "/>"));
        }

        String fetchTicket(String credentials) throws Exception {
            Stanza answer = ask(Iq.Type.SET, SERVER, "<admit" + NS + " " + credentials + "/>");
            Element result = answer.child("call", CallProtocol.NAMESPACE);
            if (result != null) {
                call = Objects.requireNonNull(result.attribute("jid"));
                nickname = Objects.requireNonNull(result.attribute("nickname"));
                ticket = Objects.requireNonNull(result.attribute("ticket"));
            }
            return outcome(answer);
        }

        /** Presents the ticket. Returns {@code joined}, {@code waiting} or the error condition. */
        String present() throws Exception {
            collect();
            inbox.clear();
            presence("<ticket" + NS + " hold='true'>" + ticket + "</ticket>");
            for (int round = 0; round < 100; round++) {
                collect();
                for (Stanza stanza : inbox) {
                    Element self = stanza.child("participant", CallProtocol.NAMESPACE);
                    Element confirmation = self == null ? null : self.firstChild();
                    if (confirmation != null || stanza.isError()) {
                        return confirmation == null ? outcome(stanza) : confirmation.name();
                    }
                }
            }
            throw new AssertionError("no answer to the join of " + name);
        }

        String join(String credentials) throws Exception {
            String outcome = fetchTicket(credentials);
            return outcome.equals("ok") ? present() : outcome;
        }

        /** Joins with the ticket that the join API issues to a guest. */
        String joinAsGuest() throws Exception {
            CallAdmission admission =
                    new CallAdmission(node, node.callBridges, cluster.timers::now, new SecureRandom());
            String grant = admission.grant(space, new CallAdmission.JoinCredentials("1000", "", "link-secret"), null);
            AdmissionResult.Admitted admitted = (AdmissionResult.Admitted)
                    await(admission.admit(space, name + "@" + TestCluster.DOMAIN, grant, "192.0.2.1"));
            call = admitted.jid();
            nickname = admitted.nickname();
            ticket = admitted.ticket();
            return present();
        }

        String rejoin() throws Exception {
            collect();
            return join("ticket='" + receipt + "'");
        }

        /** Ends the XMPP session and starts a new one, without joining. */
        void closeTab() throws Exception {
            collect();
            peer.closeStream();
            settle();
            peer = node.client(name, null);
        }

        void presence(String extra) throws Exception {
            String nick = "<nick xmlns='http://jabber.org/protocol/nick'>" + name + "</nick>";
            List<Element> content = Element.parse("<all xmlns='x'>" + nick + state + extra + "</all>")
                    .children();
            peer.send(Presence.of(Presence.Type.AVAILABLE, null, occupantJid(), content.toArray(Element[]::new)));
            settle();
        }

        void leave() throws Exception {
            leaveTo(null);
        }

        void leaveTo(@Nullable Person successor) throws Exception {
            String whom = successor == null ? "" : " successor='" + successor.nickname + "'";
            peer.send(Presence.of(
                    Presence.Type.UNAVAILABLE, null, occupantJid(), Element.parse("<leave" + NS + whom + "/>")));
            settle();
        }

        Jid occupantJid() {
            return Jid.of(call + "/" + nickname);
        }
    }

    private final class Bridge implements BridgeClusterLink {
        final Peer peer;
        final CallRegistry registry;
        private final CallStanzaHandler handler;
        private final Map<String, CompletableFuture<Iq>> requests = new HashMap<>();

        Bridge(String name, String secret) throws Exception {
            peer = Peer.attach(node, cluster.loop(), DomainJid.of(name + "." + TestCluster.DOMAIN), secret);
            registry = new CallRegistry(this, secret, new MeshBackend(), cluster.timers::nanos);
            handler = new CallStanzaHandler(registry);
        }

        void receive(Stanza stanza) {
            CompletableFuture<Iq> request = requests.remove(stanza.id());
            if (request == null) {
                handler.handle(stanza);
            } else {
                request.complete((Iq) stanza);
            }
        }

        @Override
        public DomainJid domain() {
            return (DomainJid) peer.jid;
        }

        @Override
        public void send(Stanza stanza) {
            peer.send(stanza);
        }

        @Override
        public CompletionStage<Iq> ask(Jid from, Iq.Type type, Element request) {
            String id = UUID.randomUUID().toString();
            CompletableFuture<Iq> answer = new CompletableFuture<>();
            requests.put(id, answer);
            send(Iq.of(type, from, SERVER, id, request));
            return answer;
        }
    }
}
