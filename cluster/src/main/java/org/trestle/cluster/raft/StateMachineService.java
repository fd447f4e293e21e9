package org.trestle.cluster.raft;

import io.atomix.primitive.service.BackupInput;
import io.atomix.primitive.service.BackupOutput;
import io.atomix.primitive.service.Commit;
import io.atomix.primitive.service.PrimitiveService;
import io.atomix.primitive.service.ServiceContext;
import io.atomix.primitive.session.Session;
import io.atomix.primitive.session.SessionId;
import io.atomix.utils.serializer.Serializer;
import io.atomix.utils.time.WallClockTimestamp;
import java.io.InputStream;
import org.jspecify.annotations.Nullable;

/** Adapts the state machine to Atomix's service interface. There is one per node, and it runs on the apply thread. */
final class StateMachineService implements PrimitiveService {
    private final DeduplicatingStateMachine replica;
    private final Serializer serializer;
    private @Nullable ServiceContext context;

    StateMachineService(DeduplicatingStateMachine replica, Serializer serializer) {
        this.replica = replica;
        this.serializer = serializer;
    }

    @Override
    public Serializer serializer() {
        return serializer;
    }

    @Override
    public void init(ServiceContext serviceContext) {
        context = serviceContext;
    }

    @Override
    public void tick(WallClockTimestamp timestamp) {}

    @Override
    public void backup(BackupOutput output) {
        replica.capture(); // Only capture the state here. SnapshotOnDisk appends it to the snapshot file later.
    }

    @Override
    public void restore(BackupInput input) {
        replica.restore(input.readBytes(SnapshotBody.HEADER), new InputStream() {
            @Override
            public int read() {
                return input.readUnsignedByte();
            }

            @Override
            public int read(byte[] bytes, int offset, int length) {
                // Read all requested bytes without checking for the end of the input. This is safe because the caller,
                // SnapshotBody, never requests more bytes than remain.
                input.read(bytes, offset, length);
                return length;
            }
        });
    }

    @Override
    public byte[] apply(Commit<byte[]> commit) {
        return replica.apply(commit.index(), commit.value());
    }

    @Override
    @SuppressWarnings("rawtypes") // The raw type cannot be avoided, because Atomix declares this method with it.
    public void register(Session session) {}

    @Override
    public void expire(SessionId sessionId) {}

    @Override
    public void close(SessionId sessionId) {}

    @Override
    public String toString() {
        return context == null ? "machine" : "machine of " + context.serviceName();
    }
}
