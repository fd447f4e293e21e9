package org.trestle.xmpp.endpoint;

import io.netty.channel.EventLoop;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Principal;
import org.trestle.net.peer.ConnectionPeer;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.xmpp.stream.StreamError;

/**
 * What features know of a client session, a component connection, or a sender on another server. The methods that identify
 * the peer are thread-safe. The others run on its {@linkplain #loop event loop}, unless they are marked as thread-safe.
 */
public interface ConnectedPeer extends StanzaSource, ResumptionHooks {
    /** Returns the full JID of a session, or the domain of a component. */
    Jid address();

    /**
     * Returns the ID of the session to which this peer's occupants belong. It differs from {@link #id} only for a connector, whose
     * {@linkplain ConnectorSessions session} outlasts its connections.
     */
    String sessionId();

    /** Returns whether this is a component, which may act for any number of addresses in its domain. */
    default boolean isComponent() {
        return address() instanceof DomainJid && !FederationGateway.isRemoteSession(sessionId());
    }

    /** Returns the principal to which this peer's work is charged. */
    @Override
    Principal principal();

    /** Returns where the current connection comes from. */
    ConnectionPeer connectionPeer();

    EventLoop loop();

    /**
     * Runs a task on the peer's event loop, immediately if the caller is on that loop. The task is dropped if the
     * loop has shut down. Thread-safe.
     */
    void onLoop(Runnable task);

    /** Queues a task on the peer's event loop behind all pending tasks, even if the caller is on that loop. Thread-safe. */
    void runLater(Runnable task);

    /**
     * Runs a delivery on the peer's event loop, in order with everything else that reaches the peer. Must be
     * called on the thread that applies the log.
     */
    void runInLogOrder(Runnable delivery);

    /**
     * Writes a stanza, and pauses {@code source} if the peer falls behind. A stanza that the server itself generated
     * has a null source and is never dropped: if there is no room for it, the stream is closed.
     *
     * @return false if the stream had already closed
     */
    boolean deliver(Stanza stanza, @Nullable StanzaSource source);

    /**
     * Accounts for the memory of a request from the peer until {@code done} completes, and stops reading from the peer
     * while too many requests are pending.
     */
    void pending(Stanza request, CompletionStage<?> done);

    /**
     * Returns an executor for the step that follows the commit of the stanza being handled. It must get exactly one task. The
     * stanza is acknowledged only when what that task routes for the peer would survive a failure of this node.
     */
    Executor continuation();

    /** Shows in {@code xmpp refusals} that the recipient of this stanza is out of the peer's reach. Thread-safe. */
    void reportRefusal(Stanza stanza, StanzaError error);

    /** Completes when the stanzas that wait for a slow component have been written to its stream. Thread-safe. */
    CompletionStage<Void> awaitBacklog();

    /** Stops reading from a peer that has exceeded a rate limit. */
    void pauseReadingFor(Duration time);

    /** Returns whether the stream has ended for good. Thread-safe. */
    boolean isClosed();

    /** Ends the stream, with an error unless it is null. The peer accepts no stanzas afterwards. Thread-safe. */
    void close(@Nullable StreamError error);

    /** Ends the stream because there is no room for a stanza that cannot be bounced to its sender. Thread-safe. */
    void closeForOverrun();
}
