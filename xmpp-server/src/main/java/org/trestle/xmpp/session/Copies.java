package org.trestle.xmpp.session;

import io.netty.buffer.ByteBuf;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.trestle.cluster.api.NodeId;

/** Where copies of the sessions here are kept, so that they outlive this node, and where those of others come from. */
public interface Copies {

    /** Whether another node keeps copies. Any thread. */
    boolean isOn();

    /**
     * Whether another node may have taken the sessions over: this one was cut off or stood still for longer than its lease, even if
     * it has not noticed yet. Any thread.
     */
    boolean mayBeElsewhere();

    /**
     * Whether clients may send stanzas again after a failover, so that stanzas need sequence numbers. This remains true while a node
     * is temporarily without a standby, because the node keeps its own sessions when it is fenced. Thread-safe.
     */
    default boolean supportsFailover() {
        return isOn();
    }

    /** Where the next word about a session goes, see {@link SessionCopy}. Only while {@link #isOn}, on the loop of the session. */
    ByteBuf word(ClientSession session);

    /** The session is asked for its {@link ClientSession#report} at the end of this turn of its loop. On that loop. */
    void touched(ClientSession session);

    /**
     * Runs {@code task} when the heir has heard what was said of the session until now, or cannot; tasks keep their order. On the loop of
     * the session.
     */
    void whenKnown(ClientSession session, Runnable task);

    /** The session is known to the heir, or replaces what was known. On its loop. */
    void whole(ClientSession session);

    /** The session is over. On its loop. */
    void over(ClientSession session);

    /** Runs {@code task} on the endpoint's loop when nothing that was taken over here until now is lost with this node. */
    void whenSafe(Endpoint endpoint, Runnable task);

    /** What the node that had, or kept, a session until it moved here knows of it. While the log brings that move. */
    CompletionStage<SessionCopy> fetch(NodeId node, String session);

    /** Whether the node has the session; fails when it does not answer. */
    CompletionStage<Boolean> has(NodeId node, String session);

    /** Whether this node keeps a copy of the session for another one. Any thread. */
    boolean keeps(String session);

    /** Nobody keeps any. */
    Copies NONE = new Copies() {
        @Override
        public boolean isOn() {
            return false;
        }

        @Override
        public boolean mayBeElsewhere() {
            return false;
        }

        @Override
        public ByteBuf word(ClientSession session) {
            throw new IllegalStateException("nobody keeps copies");
        }

        @Override
        public void touched(ClientSession session) {}

        @Override
        public void whenKnown(ClientSession session, Runnable task) {
            task.run();
        }

        @Override
        public void whole(ClientSession session) {}

        @Override
        public void over(ClientSession session) {}

        @Override
        public void whenSafe(Endpoint endpoint, Runnable task) {
            task.run();
        }

        @Override
        public CompletionStage<SessionCopy> fetch(NodeId node, String session) {
            return CompletableFuture.failedFuture(new IllegalStateException("nobody keeps copies"));
        }

        @Override
        public CompletionStage<Boolean> has(NodeId node, String session) {
            return CompletableFuture.completedFuture(false);
        }

        @Override
        public boolean keeps(String session) {
            return false;
        }
    };
}
