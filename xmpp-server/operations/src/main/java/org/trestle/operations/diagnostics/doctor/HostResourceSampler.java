package org.trestle.operations.diagnostics.doctor;

import java.nio.file.Path;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.trestle.base.budget.BoundedExecutors;

/** Supplies the host's resources to an event loop, which must not wait for the disk. Thread-safe. */
public final class HostResourceSampler implements Supplier<HostResources> {
    private final Executor sampler = BoundedExecutors.create("host-resources", 1, 1);
    private final Path data;
    private volatile HostResources latest;

    public HostResourceSampler(Path data) {
        this.data = data;
        this.latest = HostResources.now(data);
    }

    /** Returns the latest sample, and starts the next one. */
    @Override
    public HostResources get() {
        BoundedExecutors.supply(sampler, () -> latest = HostResources.now(data));
        return latest;
    }
}
