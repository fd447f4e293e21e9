package org.trestle.feature.federation.policy;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.IpNetwork;

/**
 * A snapshot of the federation settings.
 *
 * @param rules the rules by domain
 * @param networks the private networks in which DNS may name servers
 * @param authorities the PEM text of the CAs that are trusted in addition to those of the system, by name
 * @param limits the limits that differ from their defaults
 * @param throughEdge whether outbound connections leave through an edge
 */
public record FederationPolicy(
        FederationMode mode,
        Map<String, DomainRule> rules,
        List<IpNetwork> networks,
        Map<String, String> authorities,
        Map<FederationLimit, Integer> limits,
        boolean throughEdge) {

    /** Returns the rule of the domain or of its closest parent, or else the default of the mode. */
    public DomainRule rule(String domain) {
        DomainRule found = explicitRule(domain);
        return found != null ? found : DomainRule.of(domain, mode == FederationMode.OPEN);
    }

    private @Nullable DomainRule explicitRule(String domain) {
        DomainRule found = rules.get(domain);
        for (int dot = domain.indexOf('.'); found == null && dot >= 0; dot = domain.indexOf('.', dot + 1)) {
            found = rules.get(domain.substring(dot + 1));
        }
        return found;
    }

    public boolean isEnabled() {
        return mode != FederationMode.OFF;
    }

    /** Returns whether stanzas may be exchanged with a canonical remote domain. */
    public boolean allows(String domain) {
        return isEnabled() && rule(domain).allowed();
    }

    public int limit(FederationLimit limit) {
        return limits.getOrDefault(limit, limit.defaultValue());
    }
}
