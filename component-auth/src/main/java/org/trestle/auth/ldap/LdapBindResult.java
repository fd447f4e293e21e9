package org.trestle.auth.ldap;

import com.unboundid.ldap.sdk.BindResult;
import com.unboundid.ldap.sdk.LDAPConnection;
import com.unboundid.ldap.sdk.LDAPException;
import com.unboundid.ldap.sdk.ResultCode;
import com.unboundid.ldap.sdk.SimpleBindRequest;
import com.unboundid.ldap.sdk.experimental.DraftBeheraLDAPPasswordPolicy10ErrorType;
import com.unboundid.ldap.sdk.experimental.DraftBeheraLDAPPasswordPolicy10RequestControl;
import com.unboundid.ldap.sdk.experimental.DraftBeheraLDAPPasswordPolicy10ResponseControl;
import com.unboundid.ldap.sdk.experimental.DraftBeheraLDAPPasswordPolicy10WarningType;
import java.time.Duration;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.attempts.LoginRefusal;

/**
 * The directory's answer to a user's password, including what its password policy says.
 *
 * @param refusal null if the user may log in with this password
 * @param description the answer in words, for the operator
 * @param remaining how long the password stays valid; zero for a grace login with an expired one, and null if unknown
 */
record LdapBindResult(
        @Nullable LoginRefusal refusal,
        String description,
        @Nullable Duration remaining) {
    private static final Set<ResultCode> REFUSALS = Set.of(
            ResultCode.INVALID_CREDENTIALS,
            ResultCode.INAPPROPRIATE_AUTHENTICATION,
            ResultCode.CONSTRAINT_VIOLATION,
            ResultCode.UNWILLING_TO_PERFORM);

    /** Binds as a user. */
    static LdapBindResult of(LDAPConnection connection, String dn, String password) throws LdapFailure {
        if (password.isEmpty()) {
            // Refuse an empty password without trying it, because many servers accept it as an anonymous bind (RFC 4513
            // 5.1.2).
            return new LdapBindResult(LoginRefusal.WRONG_PASSWORD, "the password is empty", null);
        }
        try {
            return accepted(policy(connection.bind(
                    new SimpleBindRequest(dn, password, new DraftBeheraLDAPPasswordPolicy10RequestControl()))));
        } catch (LDAPException failure) {
            if (!REFUSALS.contains(failure.getResultCode())) {
                throw new LdapFailure(LdapLoginStep.PASSWORD, "the user's bind failed", failure);
            }
            return refused(failure);
        }
    }

    private static @Nullable DraftBeheraLDAPPasswordPolicy10ResponseControl policy(BindResult result)
            throws LdapFailure {
        try {
            return DraftBeheraLDAPPasswordPolicy10ResponseControl.get(result);
        } catch (LDAPException malformed) {
            throw new LdapFailure(LdapLoginStep.PASSWORD, "the password policy response is malformed", malformed);
        }
    }

    private static LdapBindResult accepted(@Nullable DraftBeheraLDAPPasswordPolicy10ResponseControl policy) {
        // After a reset by an administrator, the bind succeeds only so that the user can change the password.
        if (policy != null && policy.getErrorType() != null) {
            return new LdapBindResult(
                    LoginRefusal.EXPIRED,
                    "the password policy refuses the login: "
                            + policy.getErrorType().getName(),
                    null);
        }
        if (policy == null || policy.getWarningType() == null) {
            return new LdapBindResult(null, "the directory accepts the password", null);
        }
        return policy.getWarningType() == DraftBeheraLDAPPasswordPolicy10WarningType.GRACE_LOGINS_REMAINING
                ? new LdapBindResult(
                        null, "the password has expired; grace logins left: " + policy.getWarningValue(), Duration.ZERO)
                : new LdapBindResult(
                        null,
                        "the password expires in " + policy.getWarningValue() + " s",
                        Duration.ofSeconds(policy.getWarningValue()));
    }

    /** Both kinds of directory report a disabled account or an expired password only if the password is correct. */
    private static LdapBindResult refused(LDAPException failure) throws LdapFailure {
        String description = "the directory refuses the bind: " + LdapFailure.describe(failure);
        // Active Directory reports the reason as a code in the diagnostic message.
        String diagnostic = String.valueOf(failure.getDiagnosticMessage());
        if (diagnostic.contains("data 533") || diagnostic.contains("data 701")) {
            return new LdapBindResult(LoginRefusal.DISABLED, description, null);
        }
        DraftBeheraLDAPPasswordPolicy10ResponseControl policy = policy(new BindResult(failure));
        boolean expired = diagnostic.contains("data 532")
                || diagnostic.contains("data 773")
                || (policy != null
                        && policy.getErrorType() == DraftBeheraLDAPPasswordPolicy10ErrorType.PASSWORD_EXPIRED);
        return expired
                ? new LdapBindResult(LoginRefusal.EXPIRED, description + "; the password must be changed", null)
                : new LdapBindResult(LoginRefusal.WRONG_PASSWORD, description, null);
    }
}
