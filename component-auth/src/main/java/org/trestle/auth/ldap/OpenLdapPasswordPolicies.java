package org.trestle.auth.ldap;

import com.unboundid.ldap.sdk.DN;
import com.unboundid.ldap.sdk.Entry;
import com.unboundid.ldap.sdk.Filter;
import com.unboundid.ldap.sdk.LDAPConnection;
import com.unboundid.ldap.sdk.LDAPException;
import com.unboundid.ldap.sdk.RootDSE;
import com.unboundid.ldap.sdk.SearchScope;
import com.unboundid.ldap.sdk.experimental.DraftBeheraLDAPPasswordPolicy10RequestControl;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The password policies of a directory (draft-behera-ldap-password-policy), as far as the service account can read them. They
 * only end tokens and sessions early. The directory itself decides about each login.
 *
 * @param supported whether the server implements password policies
 * @param policies the entries of the class {@code pwdPolicy}
 */
record OpenLdapPasswordPolicies(boolean supported, List<? extends Entry> policies) {
    static final OpenLdapPasswordPolicies NONE = new OpenLdapPasswordPolicies(false, List.of());

    /**
     * Reads the policies in the naming context of {@code base}.
     *
     * @throws LDAPException if the server has failed, but not if it hides the policies
     */
    static OpenLdapPasswordPolicies read(LDAPConnection connection, String base) throws LDAPException {
        List<Entry> policies = new ArrayList<>();
        boolean supported = false;
        try {
            RootDSE root = connection.getRootDSE();
            supported = root != null
                    && root.supportsControl(DraftBeheraLDAPPasswordPolicy10RequestControl.PASSWORD_POLICY_REQUEST_OID);
            String[] contexts = root == null || !supported ? null : root.getNamingContextDNs();
            for (String context : contexts == null ? new String[0] : contexts) {
                if (DN.isDescendantOf(base, context, true)) {
                    policies.addAll(connection
                            .search(
                                    context,
                                    SearchScope.SUB,
                                    Filter.createEqualityFilter("objectClass", "pwdPolicy"),
                                    "cn",
                                    "pwdMaxAge")
                            .getSearchEntries());
                }
            }
        } catch (LDAPException failure) {
            if (!failure.getResultCode().isConnectionUsable()) {
                throw failure;
            }
        }
        return new OpenLdapPasswordPolicies(supported, policies);
    }

    /** Returns whether a user's password is older than the user's policy allows. */
    boolean isExpired(Entry user, Instant now) {
        Date changed = user.getAttributeValueAsDate("pwdChangedTime");
        Entry policy = policyOf(user);
        Long maxAgeSeconds = policy == null ? null : policy.getAttributeValueAsLong("pwdMaxAge");
        return changed != null
                && maxAgeSeconds != null
                && maxAgeSeconds > 0
                && Duration.between(changed.toInstant(), now).toSeconds() >= maxAgeSeconds;
    }

    /**
     * Returns the policy that the entry names. Only the server's configuration names the default policy, so this method
     * assumes that it is the only policy, or else the one named "default".
     */
    private @Nullable Entry policyOf(Entry user) {
        DN named = user.getAttributeValueAsDN("pwdPolicySubentry");
        for (Entry policy : policies) {
            if (named != null
                    ? LdapSession.normalized(policy.getDN()).equals(LdapSession.normalized(named.toString()))
                    : policies.size() == 1 || policy.hasAttributeValue("cn", "default")) {
                return policy;
            }
        }
        return null;
    }
}
