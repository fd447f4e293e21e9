package org.trestle.cluster.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.atomix.cluster.MemberId;
import io.atomix.primitive.operation.OperationId;
import io.atomix.primitive.operation.PrimitiveOperation;
import io.atomix.protocols.raft.ReadConsistency;
import io.atomix.protocols.raft.cluster.RaftMember;
import io.atomix.protocols.raft.cluster.impl.DefaultRaftMember;
import io.atomix.protocols.raft.storage.log.entry.CloseSessionEntry;
import io.atomix.protocols.raft.storage.log.entry.CommandEntry;
import io.atomix.protocols.raft.storage.log.entry.ConfigurationEntry;
import io.atomix.protocols.raft.storage.log.entry.InitializeEntry;
import io.atomix.protocols.raft.storage.log.entry.KeepAliveEntry;
import io.atomix.protocols.raft.storage.log.entry.OpenSessionEntry;
import io.atomix.protocols.raft.storage.system.Configuration;
import io.atomix.utils.serializer.Namespace;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

final class AtomixSerializationTest {
    /** The samples as Kryo writes them with {@code sun.misc.Unsafe}, as in release 1.1.0. */
    private static final List<String> RELEASED = List.of(
            "dd040102feffffffffffffffff",
            "db0401e20401e30401030162617463e80101010205a006060203",
            "e00401080161e106010100030182c3bc0204",
            "de040101020701010102060204",
            "da04010001060204",
            "dc04011d0101e804019b9a98dd07e90401030161e101040101809dca6f0204",
            "ec0401021d0101e804019b9a98dd07e90401030161e101040101809dca6f0406");

    static List<Object> samples() {
        List<RaftMember> members = new ArrayList<>(List.of(
                new DefaultRaftMember(MemberId.from("aa"), RaftMember.Type.ACTIVE, Instant.ofEpochMilli(1234))));
        return List.of(
                new InitializeEntry(1, Long.MAX_VALUE),
                new CommandEntry(1, -2, 3, 400, new PrimitiveOperation(OperationId.command("batch"), new byte[] {5})),
                new OpenSessionEntry(1, 2, "aa", "aa", "ü", null, ReadConsistency.SEQUENTIAL, 3, 4),
                new KeepAliveEntry(1, 2, new long[] {3}, new long[] {-4}, new long[0]),
                new CloseSessionEntry(1, 2, 3, true, false),
                new ConfigurationEntry(1, 2, members),
                new Configuration(1, 2, 3, members));
    }

    @Test
    void theBytesAreThoseOfEarlierReleases() {
        Namespace format = AtomixSerialization.STORAGE;
        HexFormat hex = HexFormat.of();
        assertEquals(
                RELEASED,
                samples().stream()
                        .map(sample -> hex.formatHex(format.serialize(sample)))
                        .toList());
        for (String stored : RELEASED) {
            assertEquals(stored, hex.formatHex(format.serialize(format.deserialize(hex.parseHex(stored)))));
        }
    }
}
