package org.trestle.feature.federation.link;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.trestle.base.budget.Principal;
import org.trestle.base.budget.ResourceBudget;
import org.trestle.cluster.api.Cluster;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;

final class QueuedStanzaTest {
    private static final Message CHAT = Message.of(Message.Type.CHAT, null, null);
    private static final Principal ALICE = Principal.account("alice@a.test");

    private static QueuedStanza of(String sequence, int number) {
        return new QueuedStanza(CHAT, ALICE, sequence, number, 0, 0);
    }

    private static QueuedStanza fromLog(long index, int number) {
        return new QueuedStanza(CHAT, ALICE, "", number, index, 0);
    }

    @Test
    void eachSequenceIsSortedWithinItsPositions() {
        assertEquals(
                List.of(of("a", 1), of("b", 7), of("a", 2), of("a", 2), of("b", 8)),
                QueuedStanza.inSequenceOrder(List.of(of("a", 2), of("b", 8), of("a", 1), of("a", 2), of("b", 7))));
    }

    @Test
    void aLinkResendsAStanzaThatWasReturnedLateOnceAndBeforeNewerOnes() {
        // The buffer uses only the budget.
        Cluster cluster = (Cluster) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {Cluster.class}, (proxy, method, arguments) -> null);
        ResourceBudget budget = new ResourceBudget(OutboundLinks.FEDERATION_QUEUES, 1 << 20, new SimpleMeterRegistry());
        LinkFailoverBuffer buffer = new LinkFailoverBuffer(
                new OutboundLinkDependencies(null, cluster, null, budget, null, null, new Random(1)));
        CompletableFuture<Void> acknowledged = new CompletableFuture<>();
        buffer.add(of("a", 3), null);
        buffer.addReturned(of("a", 2), null);
        buffer.addReturned(of("a", 2), acknowledged);
        buffer.addReturned(of("a", 2), null);
        buffer.addReturned(of("a", 1), null);

        List<Integer> sent = new ArrayList<>();
        buffer.drainTo((stanza, handled) -> {
            sent.add(stanza.number());
            LinkFailoverBuffer.complete(handled);
        });
        assertEquals(List.of(1, 2, 3), sent);
        assertTrue(acknowledged.isDone());
        assertEquals(0, budget.used());
    }

    @Test
    void numbersWrapAround() {
        assertEquals(
                List.of(of("a", Integer.MAX_VALUE), of("a", Integer.MIN_VALUE)),
                QueuedStanza.inSequenceOrder(List.of(of("a", Integer.MIN_VALUE), of("a", Integer.MAX_VALUE))));
    }

    @Test
    void stanzasFromTheLogKeepTheirOrder() {
        List<QueuedStanza> stanzas = List.of(fromLog(5, 2), fromLog(6, 1));
        assertEquals(stanzas, QueuedStanza.inSequenceOrder(stanzas));
    }

    @Test
    void aLinksFilterIsChargedToTheBudgetAndKnowsWhatItHadToForget() {
        ResourceBudget budget = new ResourceBudget(OutboundLinks.FEDERATION_QUEUES, 1 << 20, new SimpleMeterRegistry());
        OutboundQueue queue = new OutboundQueue(budget.perPrincipal());
        for (int sender = 0; sender < 5_000; sender++) {
            queue.record(of("s" + sender, 1));
            queue.record(of("s" + sender, 2));
            assertTrue(budget.used() <= budget.limit() / 2);
        }

        assertTrue(budget.used() > 0);
        assertTrue(queue.hasForgotten(of("s0", 1)));
        queue.clear();
        assertEquals(0, budget.used());
    }

    @Test
    void presenceWhoseEndCouldNotBeAnnouncedIsNotAdmitted() {
        ResourceBudget budget = new ResourceBudget(OutboundLinks.FEDERATION_QUEUES, 1 << 20, new SimpleMeterRegistry());
        RemotePresenceRecipients recipients = new RemotePresenceRecipients(budget.perPrincipal());
        Presence known = Presence.of(Presence.Type.AVAILABLE, Jid.of("alice@a.test/r"), Jid.of("bob@b.test"));
        recipients.track(known, "s");
        budget.acquire(budget.limit() / 2);

        assertTrue(recipients.admits(known));
        assertFalse(recipients.admits(known.withTo(Jid.of("carol@b.test"))));
    }
}
