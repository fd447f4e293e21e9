package org.trestle.cluster.raft;

import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.RaftServer;
import io.atomix.protocols.raft.impl.RaftContext;
import io.atomix.protocols.raft.protocol.AppendRequest;
import io.atomix.protocols.raft.protocol.AppendResponse;
import java.util.concurrent.CompletableFuture;

/** Sends the leader's append requests, and flushes its own log meanwhile. Runs on the Raft thread. */
record AppendSender(
        RaftContext raft,
        RaftMessageSender link,
        TopologyView topology,
        AppendPipeline pipeline,
        EarlyCommitNotifier earlyCommits) {

    CompletableFuture<AppendResponse> send(MemberId to, AppendRequest request) {
        CompletableFuture<AppendResponse> response =
                pipeline.track(to, request, link.send(to, request, AppendResponse.class));
        if (request.entries().isEmpty()) {
            return response;
        }
        // Flush the leader's own log in parallel with the followers' writes, instead of after their responses.
        later(this::flush);
        if (topology.span(raft) == 0) {
            return response;
        }
        // Atomix handles the response in a task of its own, which must have run before the notifier looks.
        return response.whenComplete((answer, failure) -> later(() -> later(earlyCommits::update)));
    }

    private void flush() {
        if (raft.getRole() == RaftServer.Role.LEADER) {
            raft.getLogWriter().flush();
            earlyCommits.update();
        }
    }

    private void later(Runnable task) {
        raft.getThreadContext().execute(task);
    }
}
