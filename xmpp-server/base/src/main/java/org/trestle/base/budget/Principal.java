package org.trestle.base.budget;

import com.google.common.hash.Hashing;
import com.google.common.net.InternetDomainName;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The party to which work is charged. Principals form a hierarchy: an identity that costs nothing to obtain belongs to
 * groups that do cost something (a network, a space or a registrable domain), and shares the allowance of those groups.
 * Two principals are equal if they have the same class and name. Immutable.
 *
 * <p>A <em>network</em> is the key that {@code IpRateLimitKey} gives a client's address.
 */
public final class Principal {
    /** The server itself, and the operators who act through it. */
    public static final Principal SERVER = component("");

    /** The name of a network or space that this node cannot determine. All such principals share one allowance. */
    public static final String UNKNOWN = "unknown";

    /** A peer chooses its name and could make it kilobytes long, so longer keys are replaced by their hashes. */
    private static final int MAX_KEY_CHARS = 96;

    private final PrincipalClass type;
    private final String name;
    private final String key;
    private final List<String> groups;
    private final List<String> payers;
    private final boolean isWholeGroup;

    private Principal(PrincipalClass type, String name, String... groups) {
        this.type = type;
        this.name = name;
        this.key = boundedKey(type + ":" + name);
        this.groups = List.of(groups);
        this.isWholeGroup = groups.length == 1 && groups[0].endsWith(":" + name) && type != PrincipalClass.REMOTE;
        this.payers = groups.length == 0 ? List.of(key) : this.groups;
    }

    public static Principal account(String bareJid) {
        return new Principal(PrincipalClass.ACCOUNT, bareJid);
    }

    /** Returns a call bridge or another program that calls depend on, identified by its domain or bare JID. */
    public static Principal component(String name) {
        return new Principal(PrincipalClass.COMPONENT, name);
    }

    /** Returns clients that a call bridge has passed its credentials on to. The bridge is their only group. */
    public static Principal clientsOfBridge(String name, String bridge) {
        return new Principal(PrincipalClass.COMPONENT, name, group("bridge", bridge));
    }

    /** Returns a gateway. It relays what strangers on another network send, so it is limited like an account. */
    public static Principal gateway(String domain) {
        return new Principal(PrincipalClass.GATEWAY, domain);
    }

    public static Principal unauthenticated(String network) {
        return new Principal(PrincipalClass.UNAUTHENTICATED, network, group("network", network));
    }

    public static Principal anonymous(String bareJid, String network) {
        return new Principal(PrincipalClass.ANONYMOUS, bareJid, group("network", network));
    }

    public static Principal guest(String bareJid, String space, String network) {
        return new Principal(PrincipalClass.GUEST, bareJid, group("space", space), group("network", network));
    }

    /** Returns all participants of one space or call as a single principal. */
    public static Principal space(String space) {
        return new Principal(PrincipalClass.GUEST, space, group("space", space));
    }

    /** Returns a user or service of another server. For the server itself, {@code bareJid} is the domain. */
    public static Principal remote(String bareJid, String domain) {
        return new Principal(PrincipalClass.REMOTE, bareJid, group("domain", registrableDomain(domain)));
    }

    /**
     * Returns the domain that the owner of {@code domain} has registered: the public suffix and one more label. If the
     * name has no known public suffix, its last label is taken as the suffix. An IP address is returned unchanged.
     */
    public static String registrableDomain(String domain) {
        if (domain.isEmpty()
                || domain.startsWith("[")
                || domain.chars().allMatch(c -> c == '.' || (c >= '0' && c <= '9'))) {
            return domain;
        }
        // Look at longer and longer suffixes. The library rejects some labels that a domainpart may contain, and such
        // a label further left must not change the result.
        int dot = domain.lastIndexOf('.');
        while (dot > 0) {
            dot = domain.lastIndexOf('.', dot - 1);
            String suffix = domain.substring(dot + 1);
            if (!InternetDomainName.isValid(suffix)
                    || !InternetDomainName.from(suffix).isPublicSuffix()) {
                return suffix;
            }
        }
        return domain;
    }

    private static String group(String kind, String name) {
        return boundedKey(kind + ":" + name);
    }

    static String boundedKey(String key) {
        return key.length() <= MAX_KEY_CHARS
                ? key
                : Hashing.sha256().hashString(key, StandardCharsets.UTF_8).toString();
    }

    /** Returns whether this principal stands for {@linkplain #clientsOfBridge clients of a call bridge}. */
    public boolean isClientsOfBridge() {
        return type == PrincipalClass.COMPONENT && !groups.isEmpty();
    }

    public PrincipalClass type() {
        return type;
    }

    public Priority priority() {
        return type.priority();
    }

    /** Returns the bare JID, or the name of the component, network or space. */
    public String name() {
        return name;
    }

    /** Returns a key of bounded length that identifies this principal alone. */
    public String key() {
        return key;
    }

    /** Returns the keys of the groups to which this principal belongs. Accounts and components themselves have none. */
    public List<String> groups() {
        return groups;
    }

    /** Returns whether this principal is one of several that can belong to its groups, rather than a whole group. */
    boolean isMemberOfGroup() {
        return !groups.isEmpty() && !isWholeGroup;
    }

    /** Returns the keys whose allowances this principal uses: those of its groups, or its own if it has no group. */
    public List<String> payers() {
        return payers;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Principal principal && key.equals(principal.key);
    }

    @Override
    public int hashCode() {
        return key.hashCode();
    }

    @Override
    public String toString() {
        return type + " " + name + (groups.isEmpty() ? "" : " " + groups);
    }
}
