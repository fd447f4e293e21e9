package org.trestle.cluster.raft;

import com.esotericsoftware.kryo.serializers.FieldSerializer;
import io.atomix.primitive.service.ServiceConfig;
import io.atomix.protocols.raft.partition.impl.RaftNamespaces;
import io.atomix.utils.serializer.Namespace;
import io.atomix.utils.serializer.Namespaces;

/**
 * Atomix's formats, without {@code sun.misc.Unsafe}. Kryo 4 takes that class for usable even if Java denies its methods.
 * Kryo writes the same bytes through reflection, but must choose that before Atomix builds its first namespace.
 */
final class AtomixSerialization {
    static {
        try {
            CachingRaftLog.field(FieldSerializer.class, "unsafeAvailable").set(null, false);
        } catch (ReflectiveOperationException otherVersion) {
            throw new IllegalStateException("unsupported version of the Kryo library", otherVersion);
        }
    }

    static final Namespace STORAGE = RaftNamespaces.RAFT_STORAGE;
    static final Namespace PROTOCOL = RaftNamespaces.RAFT_PROTOCOL;

    /** The configuration class must be registered. Otherwise opening a Raft session fails silently. */
    static final Namespace SERVICE = Namespace.builder()
            .register(Namespaces.BASIC)
            .nextId(Namespaces.BEGIN_USER_CUSTOM_ID)
            .register(ServiceConfig.class)
            .build();

    private AtomixSerialization() {}
}
