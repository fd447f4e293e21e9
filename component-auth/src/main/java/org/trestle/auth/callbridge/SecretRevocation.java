package org.trestle.auth.callbridge;

import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A change after which a secret of a call bridge or gateway no longer admits its connections.
 *
 * @param remaining the secrets that were valid before, and still are
 */
public record SecretRevocation(String name, List<Secret> remaining) {

    /**
     * Passes on the revocation, if the change is one.
     *
     * @param before null if the row was unreadable
     * @param after null if the row was deleted
     */
    static void report(
            String name,
            @Nullable ComponentSecrets before,
            @Nullable ComponentSecrets after,
            Consumer<SecretRevocation> listener) {
        if (before == null || after == null) {
            listener.accept(new SecretRevocation(name, List.of()));
        } else if (!after.valid().containsAll(before.valid())) {
            listener.accept(new SecretRevocation(
                    name,
                    before.valid().stream().filter(after.valid()::contains).toList()));
        }
    }
}
