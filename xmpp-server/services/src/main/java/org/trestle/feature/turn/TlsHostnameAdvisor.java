package org.trestle.feature.turn;

import org.jspecify.annotations.Nullable;
import org.trestle.feature.turn.TurnAdminOperations.RelayStatus;

/** Produces advice for the operator about the name that is advertised to TLS clients. */
final class TlsHostnameAdvisor {
    private TlsHostnameAdvisor() {}

    /**
     * Returns why browsers would reject the relay's TLS and the remedy, or null if they accept it or TLS is disabled.
     */
    static @Nullable String advice(RelayStatus now) {
        if (now.tlsPort() == 0 && now.sharedPort() == 0) {
            return null;
        }
        if (now.tlsName().isEmpty()) {
            return "no name of the certificate " + now.certificateFile()
                    + " resolves to this relay, so its address is advertised, which browsers refuse; type "
                    + "\"turn name <name>\"";
        }
        return now.tlsNameCovered()
                ? null
                : uncovered(now.certificateFile(), now.tlsName()) + "; \"turn certs\" installs another one";
    }

    static String uncovered(String certificate, String name) {
        return "the certificate " + certificate + " is not for " + name + ", so browsers refuse it";
    }
}
