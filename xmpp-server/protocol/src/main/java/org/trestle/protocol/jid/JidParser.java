package org.trestle.protocol.jid;

import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.trestle.base.prep.CredentialNormalizer;
import org.trestle.base.prep.OpaqueStringProfile;
import org.trestle.base.prep.UnicodeDomain;

/**
 * Parses JIDs by splitting them (RFC 7622 3.1) and then preparing and enforcing each part. Nearly all JIDs are plain
 * ASCII, which needs neither PRECIS nor IDNA.
 *
 * <p>Streams repeat the same few addresses, so results are kept in a direct-mapped cache of {@value #CACHE_SLOTS}
 * slots. Long strings are not cached, which limits the cache to about 8 MiB. Races are harmless, because entries are
 * immutable and are checked against the input.
 */
final class JidParser {
    static final int CACHE_SLOTS = 8192;
    static final int CACHED_LENGTH = 256;
    private static final String FORBIDDEN_IN_LOCAL = "\"&'/:<>@";

    private static final Pattern ENCODED_TENANT =
            Pattern.compile("([a-zA-Z]+)\\.((?:[\\w-]|%\\p{XDigit}{2}){1,63})\\.(.+)");

    static final JidParser SHARED = new JidParser();

    private record Entry(String text, Jid jid) {}

    private final AtomicReferenceArray<@Nullable Entry> cache = new AtomicReferenceArray<>(CACHE_SLOTS);

    Jid parse(String text) {
        if (text.length() > CACHED_LENGTH) {
            return parseNow(text);
        }
        int hash = text.hashCode();
        int slot = (hash ^ (hash >>> 16)) & (CACHE_SLOTS - 1);
        Entry entry = cache.get(slot);
        if (entry != null && entry.text.equals(text)) {
            return entry.jid;
        }
        Jid jid = parseNow(text);
        cache.lazySet(slot, new Entry(text, jid));
        return jid;
    }

    private static Jid parseNow(String text) {
        int slash = text.indexOf('/');
        int at = text.indexOf('@');
        if (slash >= 0 && at > slash) {
            at = -1;
        }
        String given = text.substring(at + 1, slash < 0 ? text.length() : slash);
        String domain = given.indexOf('%') < 0 ? domain(given) : tenantDomain(given);
        String resource = slash < 0 ? null : resource(text.substring(slash + 1));
        if (at < 0) {
            return new DomainJid(domain, resource);
        }
        BareJid bare = new BareJid(local(text.substring(0, at)), domain);
        return resource == null ? bare : new FullJid(bare, resource);
    }

    /** Applies the UsernameCaseMapped profile and rejects the delimiter characters (RFC 7622 3.3). */
    static String local(String part) {
        requireLength(part, "local part");
        boolean ascii = true;
        boolean upper = false;
        for (int i = 0; i < part.length(); i++) {
            char c = part.charAt(i);
            ascii &= c < 0x7f;
            upper |= c >= 'A' && c <= 'Z';
            if (c <= ' ' || c == 0x7f || FORBIDDEN_IN_LOCAL.indexOf(c) >= 0) {
                throw illegal("local part", "it has the character " + name(c));
            }
        }
        if (ascii) {
            return upper ? part.toLowerCase(Locale.ROOT) : part;
        }
        return enforced(CredentialNormalizer::username, part, "local part");
    }

    /**
     * Returns the canonical form of a resourcepart. It applies the OpaqueString profile (RFC 7622 3.4), extended by
     * some characters that occur in personal names.
     */
    static String resource(String part) {
        requireLength(part, "resource");
        for (int i = 0; i < part.length(); i++) {
            char c = part.charAt(i);
            if (c >= 0x7f) {
                return enforced(OpaqueStringProfile::enforced, part, "resource");
            }
            if (c < ' ') {
                throw illegal("resource", "it has the character " + name(c));
            }
        }
        return part;
    }

    /** Returns lower-case Unicode labels or an IP address, without a trailing dot (RFC 7622 3.2). */
    static String domain(String part) {
        String domain = part.endsWith(".") ? part.substring(0, part.length() - 1) : part;
        requireLength(domain, "domain");
        if (domain.charAt(0) == '[') {
            return IpLiteral.bracketed(domain);
        }
        boolean plain = true;
        boolean upper = false;
        for (int i = 0; i < domain.length(); i++) {
            char c = domain.charAt(i);
            upper |= c >= 'A' && c <= 'Z';
            plain &= c < 0x7f;
            if (c < 0x7f && !isLetterOfAHostName(c)) {
                throw illegal("domain", "it has the character " + name(c));
            }
        }
        String lower = upper ? domain.toLowerCase(Locale.ROOT) : domain;
        if (!plain || lower.contains("xn--")) {
            lower = enforced(UnicodeDomain::of, lower, "domain");
        }
        requireLabels(lower);
        return lower;
    }

    /** Like {@link #domain}, for a domain whose second label is percent-encoded. The label is not decoded. */
    private static String tenantDomain(String part) {
        Matcher labels = ENCODED_TENANT.matcher(part);
        if (!labels.matches() || part.indexOf('[') >= 0) {
            throw illegal("domain", "it has the character '%'");
        }
        String domain = String.join(".", labels.group(1), labels.group(2)).toLowerCase(Locale.ROOT)
                + '.'
                + domain(labels.group(3));
        requireLength(domain, "domain");
        requireLabels(domain);
        return domain;
    }

    /** Checks the label rules of RFC 1034 for ASCII labels. IDNA has already checked the others. */
    private static void requireLabels(String domain) {
        int start = 0;
        while (start <= domain.length()) {
            int dot = domain.indexOf('.', start);
            int end = dot < 0 ? domain.length() : dot;
            if (end == start) {
                throw illegal("domain", "it has an empty label");
            }
            if (end - start > 63) {
                throw illegal("domain", "it has a label of more than 63 characters");
            }
            if (domain.charAt(start) == '-' || domain.charAt(end - 1) == '-') {
                throw illegal("domain", "it has a label that begins or ends with a hyphen");
            }
            start = end + 1;
        }
    }

    /**
     * Returns whether an ASCII character is allowed in a domain label. The underscore is not valid in host names, but
     * it is accepted because existing domains use it.
     */
    private static boolean isLetterOfAHostName(char c) {
        return (c >= 'a' && c <= 'z')
                || (c >= 'A' && c <= 'Z')
                || (c >= '0' && c <= '9')
                || c == '-'
                || c == '.'
                || c == '_';
    }

    private static String enforced(UnaryOperator<String> preparation, String part, String partName) {
        String enforced;
        try {
            enforced = preparation.apply(part);
        } catch (IllegalArgumentException notAllowed) {
            throw illegal(partName, String.valueOf(notAllowed.getMessage()));
        }
        requireLength(enforced, partName);
        return enforced;
    }

    private static void requireLength(String part, String partName) {
        if (part.isEmpty()) {
            throw illegal(partName, "it is empty");
        }
        // A char takes one to three bytes in UTF-8, so the length alone usually decides. Encode the part only if it
        // does not.
        if (part.length() * 3 > Jid.MAX_PART_BYTES
                && (part.length() > Jid.MAX_PART_BYTES
                        || part.getBytes(StandardCharsets.UTF_8).length > Jid.MAX_PART_BYTES)) {
            throw illegal(partName, "it has more than " + Jid.MAX_PART_BYTES + " bytes");
        }
    }

    static IllegalArgumentException illegal(String partName, String reason) {
        return new IllegalArgumentException("not a JID: the " + partName + " is not legal, " + reason);
    }

    private static String name(char c) {
        return c > ' ' && c < 0x7f ? "'" + c + "'" : String.format(Locale.ROOT, "U+%04X", (int) c);
    }
}
