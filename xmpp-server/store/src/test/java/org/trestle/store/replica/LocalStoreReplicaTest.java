package org.trestle.store.replica;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.cluster.api.LatestStoreWritePosition;
import org.trestle.store.StoreOperation;
import org.trestle.store.codec.OperationCodec;
import org.trestle.store.codec.SequencedOperation;

final class LocalStoreReplicaTest {
    /** Only a commit shows that the disk works again, and a node compacts its Raft log once the failure has ended. */
    @Test
    void aFailureEndsOnlyWithTheCommitOfTheBufferedOperations(@TempDir Path directory) throws Exception {
        Path store = Files.createFile(directory.resolve("store"));
        LocalStoreReplica replica = new LocalStoreReplica(new StoreFiles(store));
        try {
            replica.follow(at(1));
            replica.apply(
                    new SequencedOperation(1, 1, OperationCodec.encode(new StoreOperation.Put("a", "k", new byte[1]))));
            assertTrue(replica.hasFailed());

            Files.delete(store);
            replica.reopen();

            assertFalse(replica.hasFailed());
            assertEquals(1, replica.engine().head());
            assertFalse(replica.engine().hasUncommittedChanges());
            assertTrue(replica.isIdle());
        } finally {
            replica.close();
        }
    }

    private static LatestStoreWritePosition at(long sequence) {
        return new LatestStoreWritePosition(new byte[LatestStoreWritePosition.SEED_BYTES], sequence, sequence);
    }
}
