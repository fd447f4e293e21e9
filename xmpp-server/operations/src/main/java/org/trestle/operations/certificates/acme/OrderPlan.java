package org.trestle.operations.certificates.acme;

import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Describes the certificate to order from the CA, and the reason for the order.
 *
 * @param names the DNS names to request
 * @param required the names that must be validated; any other name is omitted if the CA does not validate it
 * @param current the names in the current certificate. Empty unless a change of names is the only reason for the order.
 * @param replaces the current certificate if the same CA issued it (RFC 9773 section 5)
 */
record OrderPlan(
        Reason reason,
        List<String> names,
        Set<String> required,
        Set<String> current,
        @Nullable X509Certificate replaces) {

    /** The reason for an order. */
    enum Reason {
        MISSING("the cluster has no certificate"),
        DIRECTORY_CHANGED("trestle.acme.directory has changed"),
        REQUESTED("an operator requested it"),
        RENEWAL("the renewal is due"),
        NAMES_CHANGED("the names have changed");

        final String description;

        Reason(String description) {
            this.description = description;
        }
    }

    /**
     * Returns a text that identifies this plan. The backoff after a failed order applies only to plans with the same
     * text.
     */
    String fingerprint(String directory) {
        return directory + " " + new TreeSet<>(names) + (reason == Reason.NAMES_CHANGED ? " names" : "");
    }
}
