package org.trestle.operations.cluster;

import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.console.Subsystem;
import org.trestle.runtime.process.SecretFileCheck;

/** Lets the doctor check who can read the secret file. Its content is the subject of alarms. */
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
        String exposure = SecretFileCheck.warning(secret.path());
        return exposure == null
                ? List.of()
                : List.of(new DiagnosticFinding(
                        DiagnosticFinding.Layer.CLUSTER,
                        Set.of(),
                        "the secret that admits nodes to the cluster is exposed",
                        exposure));
    }
}
