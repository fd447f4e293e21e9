package org.trestle.xmpp.stream.c2s;

import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.net.ListenerConnectionLimiter;
import org.trestle.net.admission.ConcurrentHandshakeLimiter;
import org.trestle.net.admission.LoginHandshakePermit;
import org.trestle.xmpp.stream.StreamError;
import org.trestle.xmpp.stream.StreamLifecycleHandler;

/**
 * Obtains admission for one client's login from the node's {@link ConcurrentHandshakeLimiter}, which limits concurrent logins. It is
 * used on all transports. Confined to the stream's event loop.
 */
final class LoginPermitRequester {
    private final ConcurrentHandshakeLimiter gate;
    private final ListenerConnectionLimiter.Ticket ticket;
    private @Nullable LoginHandshakePermit handshake;
    private boolean admitted;

    /**
     * Creates the admission state of one login.
     *
     * @param handshake the slot in the {@link ConcurrentHandshakeLimiter} that the connection already got for its TLS handshake, or
     *     null if it has none
     */
    LoginPermitRequester(
            ConcurrentHandshakeLimiter gate,
            ListenerConnectionLimiter.Ticket ticket,
            @Nullable LoginHandshakePermit handshake) {
        this.gate = gate;
        this.ticket = ticket;
        this.handshake = handshake;
        if (handshake != null) {
            admit();
        }
    }

    /** Runs {@code proceed} once the stream is admitted, or closes the stream with a retryable error. */
    void whenAdmitted(StreamLifecycleHandler stream, Runnable proceed) {
        if (admitted) {
            proceed.run();
            return;
        }
        stream.await(request(stream, stream.secured()), (granted, failure) -> {
            if (stream.hasEnded()) {
                return;
            }
            if (admitted) {
                proceed.run();
            } else {
                stream.close(StreamError.OVERLOADED);
            }
        });
    }

    /**
     * Asks the {@link ConcurrentHandshakeLimiter} to admit the stream. The stage completes on the stream's event loop, with false if
     * the stream is refused.
     */
    CompletionStage<Boolean> request(StreamLifecycleHandler stream, boolean tlsCompleted) {
        LoginHandshakePermit requested = gate.begin(stream.connectionPeer(), stream.loop(), tlsCompleted);
        handshake = requested;
        if (!requested.admitted().isDone()) {
            ticket.progress();
        }
        return requested.admitted().thenApply(granted -> {
            if (granted) {
                admit();
            }
            return granted;
        });
    }

    private void admit() {
        admitted = true;
        ticket.progress();
    }

    /**
     * Keeps this login's slot in the {@link ConcurrentHandshakeLimiter} from expiring while the login waits for {@code work} on this
     * node.
     */
    void awaits(CompletionStage<?> work) {
        if (admitted && handshake != null) {
            handshake.awaits(work);
        }
    }

    /**
     * Releases this login's slot in the {@link ConcurrentHandshakeLimiter}, if it still holds one. Called when the stream has ended.
     */
    void finish() {
        if (handshake != null) {
            handshake.finish();
            handshake = null;
        }
    }

    /**
     * Records that the stream has a session, so that it counts against the limit on sessions instead of the limit on
     * pending connections.
     */
    void established() {
        if (handshake != null) {
            handshake.succeed();
            handshake = null;
        }
        ticket.established();
    }

    void expectResumption(StreamLifecycleHandler stream) {
        gate.expectReturn(stream.peer());
    }
}
