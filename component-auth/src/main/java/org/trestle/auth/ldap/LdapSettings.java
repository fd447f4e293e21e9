package org.trestle.auth.ldap;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The settings of one domain's directory, as the operator has entered them. {@link LdapClient} validates them. */
public record LdapSettings(String domain, Map<LdapOption, String> values) {
    public LdapSettings {
        values = Map.copyOf(values);
    }

    public @Nullable String get(LdapOption option) {
        return values.get(option);
    }

    public String get(LdapOption option, String fallback) {
        return values.getOrDefault(option, fallback);
    }

    /** Returns whether names and photos are copied into vCards, which is the default. */
    public boolean copiesVCards() {
        return !get(LdapOption.VCARDS, "on").equals("off");
    }

    @Override
    public String toString() {
        return "LdapSettings[" + domain + "]";
    }
}
