package org.trestle.deploy.clients;

import java.io.IOException;
import java.io.UncheckedIOException;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.trestle.deploy.support.ProcessCluster;

/**
 * Supplies a healthy cluster to a {@link ProcessCluster} parameter, usually that of a {@code @BeforeAll} method. The classes in
 * {@link SharedClusterIT} all get the same cluster, and a class that runs alone gets a new one. JUnit stops it afterwards.
 *
 * <p>A class uses its own names for accounts, rooms and bridges. It must not stop a node, or leave a setting changed.
 *
 * <p>To add a class, nest it in {@code SharedClusterIT}, and add it to the exclusions in {@code deploy/system-tests/pom.xml}.
 */
final class SharedCluster implements ParameterResolver {
    private static final ExtensionContext.Namespace NAMESPACE = ExtensionContext.Namespace.create(SharedCluster.class);

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        return parameter.getParameter().getType() == ProcessCluster.class;
    }

    @Override
    public ProcessCluster resolveParameter(ParameterContext parameter, ExtensionContext context) {
        ExtensionContext.Store store = context.getRoot().getStore(NAMESPACE);
        ProcessCluster cluster = store.get(ProcessCluster.class, ProcessCluster.class);
        if (cluster != null) {
            cluster.awaitHealthy();
            return cluster;
        }
        try {
            cluster = ProcessCluster.onLoopback().withCheapJava();
            store.put(ProcessCluster.class, cluster); // The store also closes a cluster that fails to form.
            cluster.form();
            return cluster;
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }
}
