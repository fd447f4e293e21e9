package org.trestle.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.server.HostedSpace.LINK;
import static org.trestle.server.HostedSpace.NS;

import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.feature.calls.live.LiveCall;
import org.trestle.feature.calls.live.LiveCallStore;
import org.trestle.feature.calls.live.ParticipantControl;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.server.HostedSpace.Person;

/** Tests what an operator sees of participants and does to them, with the real node and the real call bridge. */
@Tag("slow")
final class ParticipantControlTest {
    private HostedSpace hosted;
    private LiveCallStore calls;
    private ParticipantControl control;
    private Person bob;

    @BeforeEach
    void start() throws Exception {
        hosted = new HostedSpace();
        calls = new LiveCallStore(hosted.node, hosted.cluster.timers::now, new SecureRandom());
        control = new ParticipantControl(calls, hosted.cluster.timers, hosted.node.core.requests()::ask);
        bob = hosted.person("bob");
        assertEquals("joined", bob.join(LINK));
        hosted.settle();
    }

    @AfterEach
    void stop() throws Exception {
        hosted.close();
    }

    private LiveCall call() {
        return calls.list().get(0);
    }

    private LiveCall.Member member() {
        return call().members().get(0);
    }

    private void complete(CompletionStage<Void> request) throws Exception {
        CompletableFuture<Void> result = request.toCompletableFuture();
        for (int round = 0; round < 100 && !result.isDone(); round++) {
            hosted.settle();
        }
        result.get(0, TimeUnit.SECONDS);
    }

    @Test
    void anOperatorMutesAndRemovesAParticipant() throws Exception {
        String connection = call().connectionId(member());
        assertTrue(member().connection().audio());
        hosted.advance(Duration.ofSeconds(2));

        complete(control.mute(call(), member()));
        assertFalse(member().connection().audio());
        assertEquals(connection, call().connectionId(member()));
        assertTrue(bob.received().contains("<muted"));

        complete(control.remove(call(), member()));
        assertEquals(List.of(), call().members());
        assertTrue(bob.received().contains("307"));
        assertEquals("forbidden", bob.join(LINK));
    }

    @Test
    void aRequestThatTheBridgeDoesNotReceiveFails() throws Exception {
        ParticipantControl cutOff =
                new ParticipantControl(calls, hosted.cluster.timers, (bridge, request) -> new CompletableFuture<>());
        CompletionStage<Void> muting = cutOff.mute(call(), member());
        hosted.advance(Duration.ofSeconds(6));

        ExecutionException failure = assertThrows(ExecutionException.class, () -> complete(muting));
        assertTrue(String.valueOf(failure.getMessage()).contains("did not confirm"), failure::toString);
    }

    @Test
    void aParticipantCannotActAsTheOperator() throws Exception {
        String request =
                "<control" + NS + " call='" + call().id() + "' nickname='" + bob.nickname + "' action='mute'/>";

        assertEquals("forbidden", HostedSpace.outcome(bob.ask(Iq.Type.SET, Jid.of(call().bridge()), request)));
        assertTrue(member().connection().audio());
    }
}
