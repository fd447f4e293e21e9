package org.trestle.feature.federation.connect;

import java.util.Locale;

/**
 * The result of one step of an outbound connection.
 *
 * @param description worded for the operator; it may contain internal addresses
 */
public record ConnectionStepResult(Kind kind, boolean success, String description) {
    /** The steps of establishing an outbound connection, in the order in which they happen. */
    public enum Kind {
        DNS("its address cannot be looked up at the moment", true),
        ADDRESS("it has no server at a permitted address", false),
        TCP("its server cannot be reached", true),
        TLS("no encrypted stream with its server could be established", true),
        CERTIFICATE("the certificate of its server is not valid", false),
        AUTHENTICATION("its server has refused this server", false),
        STREAM("the connection to its server was lost", true);

        private final String summary;
        private final boolean temporary;

        Kind(String summary, boolean temporary) {
            this.summary = summary;
            this.temporary = temporary;
        }

        /**
         * Returns a short cause of the failure for error stanzas. Users are not shown the step's full description,
         * which may contain internal addresses.
         */
        public String summary() {
            return summary;
        }

        /** Returns whether stanzas should wait for a retry after this step has failed. */
        public boolean isTemporary() {
            return temporary;
        }

        public String label() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    public static ConnectionStepResult failed(Kind kind, String description) {
        return new ConnectionStepResult(kind, false, description);
    }

    static ConnectionStepResult done(Kind kind, String description) {
        return new ConnectionStepResult(kind, true, description);
    }
}
