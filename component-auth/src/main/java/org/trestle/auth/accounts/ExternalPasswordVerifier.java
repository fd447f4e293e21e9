package org.trestle.auth.accounts;

import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.scram.PasswordVerdict;

/** Checks passwords with an external account source. Thread-safe. */
@FunctionalInterface
public interface ExternalPasswordVerifier {

    /** Checks the password of a bare JID without blocking. Returns null if no external source is responsible for it. */
    @Nullable
    CompletionStage<PasswordVerdict> verify(String jid, String password);
}
