package org.trestle.node;

import java.util.List;
import java.util.function.Supplier;
import org.trestle.node.console.Capability;
import org.trestle.node.console.Finding;

/** Supplies the findings about the host. */
record FakeHostChecks(Supplier<List<Finding>> supplier) implements Capability {
    @Override
    public String name() {
        return "machine";
    }

    @Override
    public List<Finding> findings() {
        return supplier.get();
    }
}
