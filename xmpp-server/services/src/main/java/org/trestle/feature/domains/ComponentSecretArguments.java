package org.trestle.feature.domains;

import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.SecretStrength;
import org.trestle.auth.callbridge.ComponentSecrets;
import org.trestle.auth.callbridge.Secret;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.shell.ConsoleException;

/** Reads and checks the secret that an operator gives to a call bridge or a gateway. */
public final class ComponentSecretArguments {
    private ComponentSecretArguments() {}

    /**
     * Reads the secret for the component that the first argument names.
     *
     * @param noun names the component's kind in the prompt
     * @param stored the component's present secrets, or null
     */
    public static Secret read(ConsoleRequest request, String noun, @Nullable ComponentSecrets stored)
            throws ConsoleException, IOException {
        try {
            Secret secret = Secret.of(request.secret("--secret-file", noun + " secret", false));
            requireStrong(request.argument(0), secret, stored);
            return secret;
        } catch (IllegalArgumentException unusable) {
            throw new ConsoleException(unusable.getMessage() + "; nothing was changed", unusable);
        }
    }

    /** Throws {@link IllegalArgumentException} for a weak secret. Scripts and settings files may keep stating the present one. */
    static void requireStrong(String name, Secret secret, @Nullable ComponentSecrets stored) {
        String weakness = SecretStrength.refusalForComponent(name, secret.reveal());
        if (weakness != null && (stored == null || !stored.current().equals(secret))) {
            throw new IllegalArgumentException(weakness);
        }
    }
}
