package org.trestle.cluster.raft;

import io.atomix.primitive.PrimitiveBuilder;
import io.atomix.primitive.PrimitiveManagementService;
import io.atomix.primitive.PrimitiveType;
import io.atomix.primitive.PrimitiveTypeRegistry;
import io.atomix.primitive.config.PrimitiveConfig;
import io.atomix.primitive.service.PrimitiveService;
import io.atomix.primitive.service.ServiceConfig;
import io.atomix.utils.serializer.Namespace;
import io.atomix.utils.serializer.Serializer;
import java.util.Collection;
import java.util.List;

/**
 * Registers the state machine as an Atomix primitive type, and creates a new service for each start and each snapshot.
 */
@SuppressWarnings("rawtypes") // Atomix's own signatures are raw
final class AtomixStateMachineType implements PrimitiveType, PrimitiveTypeRegistry {
    static final String NAME = "trestle";
    static final String SERVICE = "state";

    private static final Serializer SERIALIZER = Serializer.using(AtomixSerialization.SERVICE);

    private final DeduplicatingStateMachine replica;

    AtomixStateMachineType(DeduplicatingStateMachine replica) {
        this.replica = replica;
    }

    DeduplicatingStateMachine machine() {
        return replica;
    }

    static byte[] emptyConfig() {
        return SERIALIZER.encode(new ServiceConfig());
    }

    @Override
    public String name() {
        return NAME;
    }

    @Override
    public Namespace namespace() {
        return AtomixSerialization.SERVICE;
    }

    @Override
    public PrimitiveService newService(ServiceConfig config) {
        return new StateMachineService(replica, SERIALIZER);
    }

    @Override
    public PrimitiveConfig newConfig() {
        throw new UnsupportedOperationException("no primitives");
    }

    @Override
    public PrimitiveBuilder newBuilder(String name, PrimitiveConfig config, PrimitiveManagementService service) {
        throw new UnsupportedOperationException("no primitives");
    }

    @Override
    public Collection<PrimitiveType> getPrimitiveTypes() {
        return List.of(this);
    }

    @Override
    public PrimitiveType getPrimitiveType(String typeName) {
        if (!typeName.equals(NAME)) {
            throw new IllegalArgumentException("unknown machine " + typeName);
        }
        return this;
    }
}
