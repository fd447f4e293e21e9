package org.trestle.cluster.raft;

import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.impl.RaftContext;
import io.atomix.protocols.raft.protocol.AppendRequest;
import io.atomix.protocols.raft.protocol.AppendResponse;
import java.util.concurrent.CompletableFuture;

/** Sends the leader's append requests, while its own log is being flushed. Runs on the Raft thread. */
record AppendSender(
        RaftContext raft,
        RaftMessageSender link,
        TopologyView topology,
        AppendPipeline pipeline,
        EarlyCommitNotifier earlyCommits) {

    CompletableFuture<AppendResponse> send(MemberId to, AppendRequest request) {
        CompletableFuture<AppendResponse> response = pipeline.track(
                to, request, link.send(to, request, AppendResponse.class).thenCompose(this::afterOwnFlush));
        if (request.entries().isEmpty() || topology.span(raft) == 0) {
            return response;
        }
        CachingRaftLog.flusherOf(raft)
                .whenFlushed(request.prevLogIndex() + request.entries().size(), earlyCommits::update);
        // Atomix handles the response in a task of its own, which must have run before the notifier looks.
        return response.whenComplete((answer, failure) -> later(() -> later(earlyCommits::update)));
    }

    /** Withholds an acknowledgement until the leader has flushed the same entries, because Atomix assumes that it has. */
    private CompletableFuture<AppendResponse> afterOwnFlush(AppendResponse response) {
        CompletableFuture<AppendResponse> counted = new CompletableFuture<>();
        long term = raft.getTerm();
        CachingRaftLog.flusherOf(raft).whenFlushed(response.succeeded() ? response.lastLogIndex() : 0, () -> {
            if (raft.getTerm() == term) { // Atomix miscounts responses from earlier terms.
                counted.complete(response);
            }
        });
        return counted;
    }

    private void later(Runnable task) {
        raft.getThreadContext().execute(task);
    }
}
