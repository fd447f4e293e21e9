package org.trestle.auth.scram;

import java.time.Instant;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.attempts.LoginRefusal;

/**
 * The result of checking a password.
 *
 * @param refusal the reason for refusing the login, or null if it succeeds
 * @param passwordVersion identifies the account's password at the time of the check (see
 *     {@link Credentials#passwordVersions}); empty if the login was refused
 * @param until when the password must be checked again, even for a stream that is open; null if that is not required
 * @param allowsToken whether the client may obtain a FAST token
 */
public record PasswordVerdict(
        @Nullable LoginRefusal refusal,
        String passwordVersion,
        @Nullable Instant until,
        boolean allowsToken) {
    public static PasswordVerdict accepted(String passwordVersion) {
        return new PasswordVerdict(null, passwordVersion, null, true);
    }

    public static PasswordVerdict refused(LoginRefusal refusal) {
        return new PasswordVerdict(refusal, "", null, false);
    }
}
