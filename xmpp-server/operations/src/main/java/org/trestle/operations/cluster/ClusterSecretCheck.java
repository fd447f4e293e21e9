package org.trestle.operations.cluster;

import java.io.IOException;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.console.Subsystem;
import org.trestle.runtime.process.SecretFileCheck;

/**
 * Lets the doctor check the secret file. A member runs without it, so a mistake would otherwise show only when a machine
 * must be replaced.
 */
public record ClusterSecretCheck(@Nullable ClusterSecretFile secret) implements Subsystem {
    @Override
    public String name() {
        return "cluster secret";
    }

    @Override
    public List<DiagnosticFinding> findings() {
        if (secret == null) {
            return List.of();
        }
        try {
            secret.read();
        } catch (IOException unusable) {
            return warning("no machine can join through this node by itself", String.valueOf(unusable.getMessage()));
        }
        String exposure = SecretFileCheck.warning(secret.path());
        return exposure == null
                ? List.of()
                : warning("the secret that admits nodes to the cluster is exposed", exposure);
    }

    private static List<DiagnosticFinding> warning(String problem, String remedy) {
        return List.of(new DiagnosticFinding(DiagnosticFinding.Layer.CLUSTER, Set.of(), problem, remedy));
    }
}
