package org.trestle.feature.push;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.feature.support.IqRequester;
import org.trestle.protocol.form.DataForm;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.server.TestCluster;
import org.trestle.xmpp.policy.ClusterWideSetting;

/** When a push service is notified (XEP-0357), and of what. */
@Tag("slow")
@Tag("selection")
final class PushNotificationsTest extends PushFixture {
    private static final String PROPOSAL = "<propose xmlns='urn:xmpp:jingle-message:0' id='call'/>";

    @Test
    void aNotificationHasTheRegisteredFormButNeitherSenderNorText() throws Exception {
        sleep();
        bob.chat(alice.jid, "confidential");
        Iq push = expectPush();
        Element options = push.child("pubsub", PUBSUB).child("publish-options", PUBSUB);
        assertEquals("s3cret", DataForm.read(options.firstChild()).value("secret"));
        assertEquals("New message", summary(push).value("last-message-body"));
        assertFalse(push.content().xml().matches(".*(confidential|bob|alice).*"), push.content()::xml);
    }

    @Test
    void anOperatorCanIncludeTheSenderAndTheText() throws Exception {
        ClusterWideSetting.flag("push.content")
                .set(cluster.node(0).tables, true)
                .toCompletableFuture()
                .get();
        sleep();
        bob.chat(alice.jid, "lunch?");
        DataForm summary = summary(expectPush());
        assertEquals("lunch?", summary.value("last-message-body"));
        assertEquals(bob.jid.toString(), summary.value("last-message-sender"));
    }

    @Test
    void aDeviceWithoutASessionIsNotifiedOfAStoredMessage() throws Exception {
        cluster.node(0)
                .accounts
                .add(ALICE, "password", false)
                .toCompletableFuture()
                .get();
        new IqRequester(alice).result(Iq.Type.SET, ALICE, enable(SERVICE, "phone", "s3cret"));
        alice.closeStream();
        cluster.settle();
        bob.chat(Jid.of(ALICE), "stored");
        expectPush();
        expectNoPush();
    }

    @Test
    void aConnectedDeviceIsNotNotified() throws Exception {
        alice.available(0);
        enabled(alice);
        bob.chat(alice.jid, "live");
        alice.expectMessage("live");
        assertNull(alice.acknowledge(1));
        expectNoPush();
    }

    @Test
    void onlyMessagesThatAUserWouldSeeWakeADevice() throws Exception {
        sleep();
        bobSends("<composing xmlns='http://jabber.org/protocol/chatstates'/>");
        bobSends("<received xmlns='urn:xmpp:receipts' id='1'/>");
        bob.message(Message.Type.HEADLINE, alice.jid.toString(), "news");
        expectNoPush();
        bobSends("<encrypted xmlns='eu.siacs.conversations.axolotl'/>");
        expectPush();
    }

    @Test
    void messagesAreCombinedButACallIsPushedAtOnce() throws Exception {
        sleep();
        bob.chat(alice.jid, "one").chat(alice.jid, "two").chat(alice.jid, "three");
        expectPush();
        cluster.settle();
        service.expectNothing();
        bobSends(PROPOSAL);
        expectPush();
        advance(THROTTLE_INTERVAL);
        expectPush();
        expectNoPush();
    }

    @Test
    void aFloodOfCallsIsRateLimited() throws Exception {
        sleep();
        for (int i = 0; i < 50; i++) {
            bobSends(PROPOSAL);
        }
        cluster.settle();
        assertEquals(4, service.drained());
    }

    @Test
    void anInactiveClientIsWokenForACallWhileItStillSeemsConnected() throws Exception {
        alice.available(0);
        enabled(alice);
        alice.nonza("inactive");
        bob.chat(alice.jid, "can wait");
        alice.expectMessage("can wait");
        expectNoPush();
        bobSends(PROPOSAL);
        expectPush();
    }

    @Test
    void aSilentConnectionIsWokenBeforeItTimesOut() throws Exception {
        alice.available(0);
        enabled(alice);
        bob.chat(alice.jid, "unacknowledged");
        alice.expectMessage("unacknowledged");
        // The node requests an acknowledgement after one second, and waits five more for the answer.
        for (int second = 0; second < 6; second++) {
            service.expectNothing();
            advance(Duration.ofSeconds(1));
        }
        expectPush();
        assertFalse(alice.isEnded());
    }

    @Test
    void aMessageThatWasUnacknowledgedWhenTheConnectionBrokeIsPushed() throws Exception {
        alice.available(0);
        enabled(alice);
        bob.chat(alice.jid, "lost");
        alice.expectMessage("lost");
        alice.breakConnection();
        expectPush();
    }

    @Test
    void aDisabledOrRevokedRegistrationIsNotUsed() throws Exception {
        IqRequester requester = new IqRequester(alice);
        requester.result(Iq.Type.SET, ALICE, enable(SERVICE, "revoked", "x"));
        requester.result(Iq.Type.SET, ALICE, "<disable xmlns='urn:xmpp:push:0' jid='" + SERVICE + "' node='phone'/>");
        sleep();
        service.send(revocation(service.jid, "revoked"));
        cluster.settle();
        service.drained();
        bob.chat(alice.jid, "hello");
        expectNoPush();
    }

    @Test
    void onlyTheServiceCanRevokeARegistration() throws Exception {
        sleep();
        bob.send(revocation(bob.jid, "phone"));
        cluster.settle();
        bob.chat(alice.jid, "hello");
        expectPush();
    }

    private static Message revocation(Jid from, String node) {
        return Message.of(
                Message.Type.NORMAL,
                from,
                Jid.of(ALICE),
                Element.parse("<pubsub xmlns='" + PUBSUB + "' node='" + node + "'><affiliation jid='" + ALICE
                        + "' affiliation='none'/></pubsub>"));
    }

    @Test
    void aRegistrationIsRemovedAfterSixteenRejectionsButNotForAnOutage() throws Exception {
        sleep();
        for (Condition condition : new Condition[] {Condition.REMOTE_SERVER_NOT_FOUND, Condition.ITEM_NOT_FOUND}) {
            for (int i = 0; i < 16; i++) {
                bob.chat(alice.jid, "hello");
                service.send(StanzaError.of(condition).error(expectPush()));
                advance(THROTTLE_INTERVAL);
            }
        }
        bob.chat(alice.jid, "hello");
        expectNoPush();
        assertEquals(32, cluster.node(2).counted("xmpp.push.notifications", "result", "failed"));
    }

    @Test
    void registrationsAreLimitedAndCannotTargetTheServerItself() throws Exception {
        IqRequester requester = new IqRequester(alice);
        requester.refused(Iq.Type.SET, ALICE, enable(bob.jid.toString(), "n", "x"), Condition.NOT_ALLOWED);
        requester.refused(
                Iq.Type.SET, ALICE, enable("room@conference." + TestCluster.DOMAIN, "n", "x"), Condition.NOT_ALLOWED);
        requester.refused(Iq.Type.SET, ALICE, enable(SERVICE, "n", "x".repeat(5000)), Condition.POLICY_VIOLATION);
        requester.refused(Iq.Type.SET, ALICE, enable("@", "n", "x"), Condition.JID_MALFORMED);
        for (int i = 0; i < 15; i++) {
            requester.result(Iq.Type.SET, ALICE, enable(SERVICE, "device" + i, "x"));
        }
        sleep();
        bob.chat(alice.jid, "hello");
        cluster.settle();
        assertEquals(10, service.drained());
    }
}
