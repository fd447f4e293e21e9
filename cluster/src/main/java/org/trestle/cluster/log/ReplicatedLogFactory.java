package org.trestle.cluster.log;

import java.nio.file.Path;
import java.util.concurrent.CompletionStage;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.transport.PeerTransport;

/** Opens replicated logs. This is the only public type of a log implementation. */
public interface ReplicatedLogFactory {
    /**
     * The subject under which logs compare their histories. A member without a handler counts as one of an earlier
     * release, so a transport must refuse the subject from the moment at which it accepts members.
     */
    String HISTORY_SUBJECT = "raft.history";

    /** How a log starts. */
    enum Start {
        /**
         * Creates a log with this node as its only member. If the directory has a log, this is the same as
         * {@link #RESUME}.
         */
        BOOTSTRAP,
        /**
         * Creates an empty log that waits for {@link ReplicatedLog#join}. If the directory has a log, this is the same
         * as RESUME.
         */
        JOIN,
        /** Opens the existing log in the directory. */
        RESUME,
        /**
         * Opens the existing log with this node as its only member and commits all its entries, including those that no
         * quorum confirmed. This mode recovers the data of a node whose cluster is lost. Use it only on a copy of the
         * log, never on a log that is still replicated.
         */
        ALONE
    }

    /**
     * Opens the log and completes when it is running. Fails with a {@link LogException} if the directory is damaged or
     * cannot be used.
     */
    CompletionStage<ReplicatedLog> open(
            NodeId self,
            Path directory,
            Start start,
            PeerTransport transport,
            StateMachine stateMachine,
            LogTuning tuning,
            Timers timers);
}
