package org.trestle.runtime.console;

import java.io.IOException;

/**
 * An option that names a file with a secret.
 *
 * @param consequence a clause that says what fails without the secret
 */
public record ConfiguredSecret(String option, String consequence, Source source) {
    @FunctionalInterface
    public interface Source {
        /** May block. The exception's message is meant for the operator. */
        SecretFileParser.Reading read() throws IOException;
    }
}
