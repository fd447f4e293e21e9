package org.trestle.feature.calls.live;

import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.concurrent.CompletionStage;
import org.trestle.cluster.api.Cluster;
import org.trestle.feature.calls.space.GuestPolicy;
import org.trestle.feature.calls.space.GuestPolicyStore;
import org.trestle.feature.calls.space.SpaceAccessEditor;

/** Replaces all links and passcodes of a space without ending its running call. Stateless and thread-safe. */
public final class SpaceCredentialReplacer {
    private final SpaceAccessEditor editor;
    private final GuestPolicyStore policy;
    private final LiveCallStore calls;

    public SpaceCredentialReplacer(Cluster cluster, InstantSource clock, SecureRandom random) {
        this.editor = new SpaceAccessEditor(cluster, random);
        this.policy = new GuestPolicyStore(cluster.tables());
        this.calls = new LiveCallStore(cluster, clock, random);
    }

    public CompletionStage<?> replace(String space) {
        return editor.replaceCredentials(space, (before, after) -> {
            GuestPolicy rules = policy.get();
            // A way that is closed does no harm here, because its successor is not valid either.
            return calls.keepSeats(
                    space,
                    new AdmissionGrants(before, rules, true, false).all(),
                    new AdmissionGrants(after, rules, true, false).all());
        });
    }
}
