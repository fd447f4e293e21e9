package org.trestle.auth.ldap;

import java.util.Locale;

/** The steps of a login with a directory, in order. */
public enum LdapLoginStep {
    SETTINGS,
    CONNECT,
    TLS,
    SERVICE_BIND,
    SEARCH,
    ENABLED,
    GROUP,
    PASSWORD,
    ACCOUNT;

    /** Receives the result of each step. */
    @FunctionalInterface
    public interface Trace {
        Trace NONE = (step, passed, details) -> {};

        void record(LdapLoginStep step, boolean passed, String details);
    }

    /** Returns the name used in output, such as {@code service-bind}. */
    public String label() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
