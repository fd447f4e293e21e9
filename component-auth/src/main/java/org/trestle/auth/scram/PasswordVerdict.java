package org.trestle.auth.scram;

import org.jspecify.annotations.Nullable;
import org.trestle.auth.attempts.LoginRefusal;

/**
 * The result of checking a password.
 *
 * @param refusal the reason for refusing the login, or null if it succeeds
 * @param passwordVersion identifies the account's password at the time of the check (see
 *     {@link Credentials#passwordVersions}); empty if the login was refused
 */
public record PasswordVerdict(@Nullable LoginRefusal refusal, String passwordVersion) {
    public static PasswordVerdict accepted(String passwordVersion) {
        return new PasswordVerdict(null, passwordVersion);
    }

    public static PasswordVerdict refused(LoginRefusal refusal) {
        return new PasswordVerdict(refusal, "");
    }
}
