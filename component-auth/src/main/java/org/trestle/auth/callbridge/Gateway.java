package org.trestle.auth.callbridge;

import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * A component (XEP-0114) that is not a call bridge, such as a gateway to another network or a bot. Its contacts are treated
 * like users, and it learns nothing about calls.
 *
 * @param name a label or a full address, in lower case
 * @param federated whether users of other servers may reach it
 */
public record Gateway(String name, ComponentSecrets secrets, Set<GatewayPrivilege> privileges, boolean federated) {
    public Gateway {
        privileges = Set.copyOf(privileges);
    }

    /** Returns a gateway that has no privileges and is closed to other servers. */
    public static Gateway of(String name, ComponentSecrets secrets) {
        return new Gateway(name, secrets, Set.of(), false);
    }

    /** Returns the current secret. */
    public Secret secret() {
        return secrets.current();
    }

    public Gateway withSecrets(ComponentSecrets next) {
        return new Gateway(name, next, privileges, federated);
    }

    /** Returns a short fingerprint of the secret for visual comparison. */
    public String fingerprint() {
        return secret().fingerprint();
    }

    public boolean has(GatewayPrivilege privilege) {
        return privileges.contains(privilege);
    }

    /** Returns the names of the privileges, in the order of their declaration. */
    public List<String> privilegeNames() {
        return privileges.stream().sorted().map(GatewayPrivilege::text).toList();
    }

    /** Returns this gateway with the privileges {@code changed} granted or withdrawn. */
    public Gateway with(Collection<GatewayPrivilege> changed, boolean granted) {
        Set<GatewayPrivilege> next = new HashSet<>(privileges);
        if (granted) {
            next.addAll(changed);
        } else {
            next.removeAll(changed);
        }
        return new Gateway(name, secrets, next, federated);
    }

    public Gateway withFederation(boolean on) {
        return new Gateway(name, secrets, privileges, on);
    }
}
