package org.trestle.operations.certificates.acme;

import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.runtime.shell.ConsoleException;

/** The operations behind the {@code pki acme} commands. Thread-safe. */
public interface AcmeAdminOperations {

    /**
     * The state of the cluster's ACME certificate.
     *
     * @param wanted the names that the certificate should have
     * @param names the names of the current certificate; empty if there is none
     * @param suggested whether {@code renewal} comes from the CA's renewal information
     * @param problem why the last order failed, with the remedy; null if it did not fail
     */
    record AcmeStatus(
            boolean enabled,
            String directory,
            List<String> wanted,
            List<String> names,
            @Nullable Instant expires,
            @Nullable Instant renewal,
            boolean suggested,
            @Nullable String problem) {}

    AcmeStatus status() throws ConsoleException;

    /** Orders a certificate even if none is due, and blocks until it is stored. */
    void renew() throws ConsoleException;
}
