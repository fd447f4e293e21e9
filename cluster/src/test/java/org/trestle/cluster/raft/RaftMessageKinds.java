package org.trestle.cluster.raft;

import io.atomix.protocols.raft.protocol.AppendRequest;
import java.util.List;
import org.trestle.cluster.log.ReplicatedLogFactory;

/** Classifies Raft messages, so that a fault can target one kind. */
final class RaftMessageKinds {
    static final List<String> ALL = List.of(
            "entries",
            "heartbeat",
            "VoteRequest",
            "PollRequest",
            "ConfigureRequest",
            "InstallRequest",
            "JoinRequest",
            "ReconfigureRequest",
            "LeaveRequest",
            "OpenSessionRequest",
            "CommandRequest",
            "KeepAliveRequest",
            ReplicatedLogFactory.HISTORY_SUBJECT,
            RaftMessageDispatcher.VOTERS,
            LeadershipTransfer.RELEASE,
            LeadershipTransfer.START_ELECTION,
            RaftMessageDispatcher.MEMBER_STARTED);

    private RaftMessageKinds() {}

    static String of(String subject, byte[] request) {
        if (!subject.equals(RaftMessageSender.SUBJECT)) {
            return subject;
        }
        Object message = RaftCodec.decode(request).message();
        if (message instanceof AppendRequest append) {
            return append.entries().isEmpty() ? "heartbeat" : "entries";
        }
        return message instanceof String word ? word : message.getClass().getSimpleName();
    }
}
