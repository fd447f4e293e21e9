package org.trestle.auth.scram;

import org.jspecify.annotations.Nullable;
import org.trestle.auth.attempts.LoginRefusal;

/**
 * The result of checking a password.
 *
 * @param refusal the reason for refusing the login, or null if it succeeds
 * @param passwordVersion after a success, one of the account's {@link Credentials#passwordVersions} at the time of the check
 */
public record PasswordVerdict(@Nullable LoginRefusal refusal, String passwordVersion) {
    public static PasswordVerdict accepted(String passwordVersion) {
        return new PasswordVerdict(null, passwordVersion);
    }

    public static PasswordVerdict refused(LoginRefusal refusal) {
        return new PasswordVerdict(refusal, "");
    }
}
