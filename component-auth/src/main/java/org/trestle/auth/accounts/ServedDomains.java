package org.trestle.auth.accounts;

import java.util.Collection;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The domains in which accounts may be added. They are looked up at each use. */
public final class ServedDomains {
    /** Allows every domain. */
    public static final ServedDomains ANY = new ServedDomains(null, () -> null);

    private final @Nullable Supplier<? extends Collection<String>> domains;
    private final Supplier<@Nullable String> primary;

    private ServedDomains(
            @Nullable Supplier<? extends Collection<String>> domains, Supplier<@Nullable String> primary) {
        this.domains = domains;
        this.primary = primary;
    }

    /** Allows only the supplied domains. */
    public static ServedDomains only(Supplier<? extends Collection<String>> domains) {
        return new ServedDomains(domains, () -> null);
    }

    /** Returns the same domains, with a primary one, to which the names without a domain belong. */
    public ServedDomains withPrimary(Supplier<@Nullable String> domain) {
        return new ServedDomains(domains, domain);
    }

    @Nullable
    String primary() {
        return primary.get();
    }

    /** Returns whether this server serves the domain of the bare JID. */
    boolean serves(String jid) {
        return domains == null || domains.get().contains(jid.substring(jid.indexOf('@') + 1));
    }

    /** Returns the error message for an unserved domain, without quoting the JID. */
    String notServedMessage() {
        TreeSet<String> served = new TreeSet<>(domains == null ? Set.of() : domains.get());
        return served.isEmpty()
                ? "this server has no domain yet; to set it, type: xmpp domain <domain>"
                : "its domain is not served here, only " + String.join(", ", served)
                        + "; to serve it too, type: xmpp multi_domain add <domain>";
    }

    /**
     * Returns the bare JID. Throws {@link IllegalArgumentException} with an operator message if its domain is not
     * served.
     */
    String checked(String jid) {
        if (domains == null) {
            return jid;
        }
        String domain = jid.substring(jid.indexOf('@') + 1);
        TreeSet<String> served = new TreeSet<>(domains.get());
        if (served.isEmpty()) {
            throw new IllegalArgumentException("this server has no domain yet; to set it, type: xmpp domain " + domain);
        }
        if (!served.contains(domain)) {
            throw new IllegalArgumentException("this server does not serve the domain " + domain + " but "
                    + String.join(", ", served) + "; to serve it too, type: xmpp multi_domain add " + domain);
        }
        return jid;
    }
}
