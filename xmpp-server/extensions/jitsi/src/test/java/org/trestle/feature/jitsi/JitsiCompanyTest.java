package org.trestle.feature.jitsi;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.feature.jitsi.Conference.DOMAIN;
import static org.trestle.feature.jitsi.Conference.enter;
import static org.trestle.feature.jitsi.Conference.json;
import static org.trestle.feature.jitsi.Conference.nick;
import static org.trestle.feature.jitsi.Conference.present;
import static org.trestle.feature.jitsi.Conference.until;

import java.nio.charset.StandardCharsets;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jose4j.jwt.JwtClaims;
import org.jose4j.jwt.NumericDate;
import org.jose4j.jwt.consumer.JwtConsumerBuilder;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.admin.alarm.Alarm;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Tables;
import org.trestle.feature.federation.policy.FederatedDomains;
import org.trestle.feature.federation.policy.FederationMode;
import org.trestle.feature.federation.policy.FederationStore;
import org.trestle.feature.jitsi.admin.JitsiAlarms;
import org.trestle.feature.jitsi.admin.SharedNicknameAlarms;
import org.trestle.feature.jitsi.filesharing.FileTokenKey;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;

/** Tests the optional features of an installation, the editing of chat messages, and the alarms. */
@Tag("slow")
final class JitsiCompanyTest {
    private static final BareJid ROOM = Conference.room("standup");
    private static final JitsiInstallation INSTALLATION = JitsiInstallation.of(DOMAIN, false);
    private static final String EXTDISCO = "urn:xmpp:extdisco:2";
    private static final String MODERATE =
            "<apply-to xmlns='urn:xmpp:fasten:0' id='%s'><moderated xmlns='urn:xmpp:message-moderate:1'"
                    + " by='somebody else'><retract xmlns='urn:xmpp:message-retract:1'/><reason>spam</reason></moderated></apply-to>";
    private static final String CORRECT = "<body>%s</body><replace xmlns='urn:xmpp:message-correct:0' id='%s'/>";
    private static final String RETRACT = "<retract xmlns='urn:xmpp:message-retract:1' id='%s'/>";

    private Conference meet;
    private Peer alice;
    private Peer bob;

    @BeforeEach
    void start() throws Exception {
        meet = new Conference(2);
        alice = meet.participant(0, "standup");
        bob = meet.participant(1, "standup");
    }

    @AfterEach
    void stop() throws Exception {
        meet.close();
    }

    private void commit(Change.Builder change) throws Exception {
        meet.cluster
                .node(0)
                .tables
                .commit(change.build())
                .toCompletableFuture()
                .get(TestCluster.TIMEOUT_SECONDS, TimeUnit.SECONDS);
        meet.cluster.settle();
    }

    private void turnOn(JitsiSwitch option) throws Exception {
        Change.Builder change = Change.of();
        option.put(change, INSTALLATION, true);
        commit(change);
    }

    private void meetWithAliceAsModerator() throws Exception {
        meet.meet("standup", alice, bob);
        meet.makeModerator(alice, ROOM);
        bob.drained();
    }

    private static Payload xml(String text) {
        return Payload.of(text.getBytes(StandardCharsets.UTF_8));
    }

    private static Peer says(Peer who, String id, String content) {
        return who.send(new Message(Message.Type.GROUPCHAT, ROOM, null, id, null, xml(content)));
    }

    /** Returns the message as Bob receives it. */
    private Stanza broadcast(Peer who, String id, String content) throws Exception {
        says(who, id, content);
        assertFalse(alice.expect().isError());
        return bob.expect();
    }

    private List<String> history() throws Exception {
        Peer late = meet.participant(1, "standup");
        until(enter(late, ROOM, nick(late)), ROOM + "/" + nick(late));
        List<String> bodies = new ArrayList<>();
        for (Stanza next = late.expect(); next.child("subject", "jabber:client") == null; next = late.expect()) {
            Element body = next.child("body", "jabber:client");
            if (body != null) {
                bodies.add(body.text());
            }
        }
        return bodies;
    }

    @Test
    void onlyTheAuthorCorrectsOrRetractsAMessage() throws Exception {
        meetWithAliceAsModerator();
        broadcast(bob, "kept", "<body>tea</body>");
        broadcast(bob, "gone", "<body>my password</body>");
        broadcast(alice, "kept", "<body>same ID</body>");
        says(alice, "a", CORRECT.formatted("beer", "kept")).expectError(Condition.FORBIDDEN, ROOM.toString());
        says(alice, "b", RETRACT.formatted("kept")).expectError(Condition.FORBIDDEN, ROOM.toString());
        broadcast(bob, "c", CORRECT.formatted("coffee", "kept"));
        broadcast(bob, "d", CORRECT.formatted("my new password", "gone"));
        assertNotNull(broadcast(bob, "e", RETRACT.formatted("gone")).child("retract", "urn:xmpp:message-retract:1"));
        assertEquals(List.of("tea", "same ID", "coffee"), history());
    }

    @Test
    void aModeratorRemovesAMessageForGood() throws Exception {
        meetWithAliceAsModerator();
        broadcast(bob, "spam", "<body>pills</body>");
        broadcast(alice, "kept", "<body>tea</body>");
        says(bob, "a", MODERATE.formatted("kept")).expectError(Condition.FORBIDDEN, ROOM.toString());
        Stanza notice = broadcast(alice, "b", MODERATE.formatted("spam"));
        assertEquals(ROOM, notice.from());
        assertTrue(
                notice.content().xml().matches(".*id='spam'.*by='" + ROOM + "/" + nick(alice) + "'.*<reason>spam<.*"),
                notice.content()::xml);
        says(bob, "c", CORRECT.formatted("more pills", "spam")).expectError(Condition.NOT_ALLOWED, ROOM.toString());
        assertEquals(List.of("tea"), history());
    }

    private static Peer asksForFileToken(Peer who) {
        return who.send(new Iq(
                Iq.Type.GET,
                Jid.of(DOMAIN),
                null,
                "t",
                null,
                xml("<credentials xmlns='" + EXTDISCO
                        + "'><service host='file-sharing' type='short-lived-token'/></credentials>")));
    }

    private JwtClaims fileToken(Peer who, KeyPair keys) throws Exception {
        Element service = asksForFileToken(who)
                .expectIq(Iq.Type.RESULT, "t")
                .content()
                .elements()
                .get(0)
                .children()
                .get(0);
        return new JwtConsumerBuilder()
                .setVerificationKey(keys.getPublic())
                .setExpectedIssuer("us")
                .setExpectedAudience("file-sharing")
                .setRequireExpirationTime()
                .setEvaluationTime(
                        NumericDate.fromMilliseconds(meet.cluster.timers.now().toEpochMilli()))
                .build()
                .processToClaims(service.attribute("password"));
    }

    private static String discoInfo(Peer who, Jid to) throws Exception {
        who.send(new Iq(
                Iq.Type.GET, to, null, "d", null, xml("<query xmlns='http://jabber.org/protocol/disco#info'/>")));
        return who.expectIq(Iq.Type.RESULT, "d").content().xml();
    }

    @Test
    void fileSharingIsAnnouncedOnlyWithATokenForItsServer() throws Exception {
        meetWithAliceAsModerator();
        assertFalse(discoInfo(alice, Jid.of(DOMAIN)).contains("file-sharing"));
        asksForFileToken(alice).expectError(Condition.ITEM_NOT_FOUND, DOMAIN);
        KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
        generator.initialize(2048);
        KeyPair keys = generator.generateKeyPair();
        String encoded = Base64.getEncoder().encodeToString(keys.getPrivate().getEncoded());
        commit(FileTokenKey.put(Change.of(), DOMAIN, new FileTokenKey("us", "k1", encoded)));

        assertTrue(discoInfo(alice, Jid.of(DOMAIN)).contains("file-sharing"));
        JwtClaims claims = fileToken(alice, keys);
        assertEquals("standup", claims.getClaimValue("room"));
        assertTrue(discoInfo(alice, ROOM).contains(">" + claims.getClaimValue("meeting_id") + "<"));
        assertEquals(Map.of("file-upload", true), ((Map<?, ?>) claims.getClaimValue("context")).get("features"));
        assertEquals(
                Map.of("file-upload", false),
                ((Map<?, ?>) fileToken(bob, keys).getClaimValue("context")).get("features"));
        asksForFileToken(meet.participant(0, "standup")).expectError(Condition.NOT_ALLOWED, DOMAIN);
    }

    @Test
    void guestsWaitForTheHostEvenIfTheFocusLeavesMeanwhile() throws Exception {
        turnOn(JitsiSwitch.WAIT_FOR_HOST);
        meet.cluster
                .node(0)
                .accounts
                .add("host@" + DOMAIN, "a password that is good", false)
                .toCompletableFuture()
                .get(TestCluster.TIMEOUT_SECONDS, TimeUnit.SECONDS);
        BareJid lobby = BareJid.of("standup@lobby." + DOMAIN);
        meet.meet("standup");
        Element error = enter(bob, ROOM, nick(bob)).expect().child("error", "jabber:client");
        assertNotNull(error);
        assertEquals(
                List.of("registration-required", "text", "lobbyroom", "waiting-for-host"),
                error.children().stream().map(Element::name).toList());
        assertEquals(lobby.toString(), error.children().get(2).text());
        until(enter(bob, lobby, nick(bob)), lobby + "/" + nick(bob));
        until(
                meet.focus.send(Presence.of(Presence.Type.UNAVAILABLE, null, ROOM.withResource("focus"))),
                ROOM + "/focus");
        meet.cluster.timers.advance(Duration.ofSeconds(1));
        meet.cluster.settle();

        Peer host = Peer.bind(meet.cluster.node(0), meet.cluster.loop(), BareJid.of("host@" + DOMAIN), "laptop");
        until(enter(meet.focus, ROOM, "focus"), ROOM + "/focus");
        until(enter(host, ROOM, "host"), ROOM + "/host");
        meet.cluster.settle();
        meet.cluster.timers.advance(Duration.ofSeconds(1));
        Element closed =
                Conference.user(present(bob, lobby + "/" + nick(bob))).child("destroy", Conference.MUC + "#user");
        assertNotNull(closed);
        assertEquals(ROOM.toString(), closed.attribute("jid"));
        until(enter(bob, ROOM, nick(bob)), ROOM + "/" + nick(bob));
    }

    @Test
    void theFocusLearnsThatTranscriptionIsAvailableAndRequested() throws Exception {
        turnOn(JitsiSwitch.TRANSCRIPTION);
        assertEquals(
                true,
                ((Map<?, ?>) json(enter(meet.focus, ROOM, "focus"), "metadata").get("metadata"))
                        .get("asyncTranscription"));
        until(meet.focus, ROOM + "/focus");
        until(enter(alice, ROOM, nick(alice)), ROOM + "/" + nick(alice));
        meet.makeModerator(alice, ROOM);
        Conference.sendToService(
                alice,
                "metadata",
                Element.of("room_metadata", JitsiProtocolConstants.NAMESPACE)
                        .text("{\"key\":\"recording\",\"data\":{\"isTranscribingEnabled\":true}}")
                        .build());
        assertEquals(
                Map.of("asyncTranscription", true, "recording", Map.of("isTranscribingEnabled", true)),
                json(meet.focus, "metadata").get("metadata"));
    }

    @Test
    void jigasiHasMoreCallsThanAUserHasSessions() throws Exception {
        for (int call = 0; call < 60; call++) {
            Peer session = Peer.bind(
                    meet.cluster.node(0), meet.cluster.loop(), BareJid.of("jigasi@auth." + DOMAIN), "call" + call);
            assertEquals("call" + call, session.jid.resource());
        }
    }

    @Test
    void alarmsNameTheMissingFocusAndBridge() throws Exception {
        AtomicLong nanos = new AtomicLong();
        JitsiAlarms alarms = new JitsiAlarms(meet.cluster.node(1), nanos::get);
        BareJid brewery = INSTALLATION.brewery();
        Peer first = meet.serviceAccount(1, "jvb");
        Peer second = meet.serviceAccount(1, "jvb2");
        until(enter(meet.focus, brewery, "focus"), brewery + "/focus");
        until(enter(first, brewery, "one"), brewery + "/one");
        until(enter(second, brewery, "two"), brewery + "/two");
        assertEquals(List.of(), after(Duration.ofMinutes(1), nanos, alarms));
        meet.focus.closeStream();
        first.closeStream();
        assertEquals(List.of(), after(Duration.ofSeconds(29), nanos, alarms));
        assertEquals(
                List.of("jitsiFocusMissing meet.test", "jitsiBridgeMissing meet.test/one"),
                after(Duration.ofSeconds(1), nanos, alarms));
        second.closeStream();
        assertEquals(
                List.of("jitsiFocusMissing meet.test", "jitsiBridgeMissing meet.test"),
                after(Duration.ofMinutes(16), nanos, alarms));
    }

    @Test
    void aSharedNicknameIsReportedWhileBothBridgesRun() throws Exception {
        AtomicLong nanos = new AtomicLong();
        SharedNicknameAlarms alarms = new SharedNicknameAlarms(meet.cluster.node(1), nanos::get);
        BareJid brewery = INSTALLATION.brewery();
        Peer first = meet.serviceAccount(1, "jvb");
        Peer second = Peer.bind(meet.cluster.node(0), meet.cluster.loop(), BareJid.of("jvb@auth." + DOMAIN), "clone");
        until(enter(first, brewery, "one"), brewery + "/one");
        until(enter(second, brewery, "one"), brewery + "/one");
        assertEquals(List.of(), after(Duration.ZERO, nanos, alarms));
        answerRequests(second);
        assertEquals(List.of(), after(Duration.ofSeconds(10), nanos, alarms), "the first may have crashed");
        for (int round = 0; round < 3; round++) {
            answerRequests(first);
            answerRequests(second);
            assertEquals(
                    List.of("jitsiNicknameConflict " + brewery + "/one"), after(Duration.ofSeconds(30), nanos, alarms));
        }
        second.closeStream();
        assertEquals(List.of(), after(Duration.ZERO, nanos, alarms));
    }

    private void answerRequests(Peer peer) throws Exception {
        meet.cluster.settle();
        while (!peer.inbox.isEmpty()) {
            if (peer.inbox.remove() instanceof Iq iq && iq.isRequest()) {
                peer.send(iq.result());
            }
        }
    }

    private List<String> after(Duration time, AtomicLong nanos, AlarmTracker.Source alarms) throws Exception {
        meet.cluster.settle();
        meet.cluster.timers.advance(Duration.ofSeconds(1));
        meet.cluster.settle();
        nanos.addAndGet(time.toNanos());
        List<Alarm> active = alarms.now();
        return active.stream().map(each -> each.type() + " " + each.about()).toList();
    }

    @Test
    void theHiddenDomainIsNotFederated() throws Exception {
        Tables tables = meet.cluster.node(0).tables;
        new FederationStore(tables)
                .setMode(FederationMode.ALLOW_LIST)
                .toCompletableFuture()
                .get(TestCluster.TIMEOUT_SECONDS, TimeUnit.SECONDS);
        meet.cluster.settle();
        List<String> federated = FederatedDomains.of(
                tables, List.of(DOMAIN, INSTALLATION.hiddenDomain()), JitsiInstallations.reservedDomains(tables));
        assertTrue(federated.contains(DOMAIN), federated::toString);
        assertFalse(federated.contains(INSTALLATION.hiddenDomain()), federated::toString);
    }
}
