package org.trestle.auth.ldap;

import com.google.common.collect.Lists;
import com.unboundid.asn1.ASN1OctetString;
import com.unboundid.ldap.sdk.DN;
import com.unboundid.ldap.sdk.Filter;
import com.unboundid.ldap.sdk.LDAPConnection;
import com.unboundid.ldap.sdk.LDAPException;
import com.unboundid.ldap.sdk.ResultCode;
import com.unboundid.ldap.sdk.SearchRequest;
import com.unboundid.ldap.sdk.SearchResult;
import com.unboundid.ldap.sdk.SearchResultEntry;
import com.unboundid.ldap.sdk.SearchScope;
import com.unboundid.ldap.sdk.controls.SimplePagedResultsControl;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.attempts.LoginRefusal;

/** Runs LDAP searches and a user's bind on one connection to the directory. Not thread-safe; all operations block. */
public final class LdapSession {
    /** The maximum number of entries that one search reads. */
    public static final int MAX_ENTRIES = 100_000;

    private static final int PAGE_ENTRIES = 500;
    private static final int NAMES_PER_LOOKUP = 100;
    private static final String DN_PREFIX = "dn:";

    /** Active Directory's matching rule that follows nested groups. */
    private static final String IN_CHAIN = "1.2.840.113556.1.4.1941";

    private final LDAPConnection connection;
    private final LdapSearchSettings layout;
    private final Instant now;
    private @Nullable OpenLdapPasswordPolicies policies;

    LdapSession(LDAPConnection connection, LdapSearchSettings layout, Instant now) {
        this.connection = connection;
        this.layout = layout;
        this.now = now;
    }

    /**
     * The outcome of a login.
     *
     * @param user null unless exactly one entry has the name
     * @param passwordExpiry when the password expires or has expired, if the directory has warned of that
     */
    public record Login(
            @Nullable LdapUser user,
            @Nullable LoginRefusal refusal,
            @Nullable Instant passwordExpiry) {}

    /** Finds a user and binds with the password. The connection must not be used for searches afterwards. */
    public Login logIn(String name, String password, LdapLoginStep.Trace trace) throws LdapFailure {
        List<LdapUser> found = find(name);
        if (found.size() != 1) {
            trace.record(
                    LdapLoginStep.SEARCH,
                    false,
                    (found.isEmpty() ? "no entry" : found.size() + " entries") + " below " + layout.base()
                            + (found.isEmpty() ? " matches " : " match ") + layout.named(List.of(name)));
            return new Login(null, LoginRefusal.NO_ACCOUNT, null);
        }
        LdapUser user = found.get(0);
        if (user.entryId().isEmpty()) {
            throw new LdapFailure(
                    LdapLoginStep.SEARCH,
                    "the service account cannot read " + layout.schema().idAttribute
                            + " of the entry; check --type and the access rules");
        }
        trace.record(LdapLoginStep.SEARCH, true, user.dn());
        if (user.unreadable() != null) {
            trace.record(
                    LdapLoginStep.ENABLED,
                    false,
                    "the service account cannot read " + user.unreadable()
                            + ", so only the password step shows whether the entry is disabled");
        } else {
            trace.record(
                    LdapLoginStep.ENABLED,
                    user.disabledBy() == null,
                    user.disabledBy() == null
                            ? "the entry is not disabled"
                            : "the entry is disabled by its attribute " + user.disabledBy());
        }
        if (layout.requiredGroup() != null) {
            trace.record(
                    LdapLoginStep.GROUP,
                    user.permitted(),
                    (user.permitted() ? "a member of " : "not a member of ") + layout.requiredGroup());
        }
        // Check the password first, so that only a client that knows it learns that the account may not log in.
        LdapBindResult bind = LdapBindResult.of(connection, user.dn(), password);
        trace.record(LdapLoginStep.PASSWORD, bind.refusal() == null, bind.description());
        return new Login(
                user,
                bind.refusal() != null || user.mayLogIn() ? bind.refusal() : LoginRefusal.DISABLED,
                bind.remaining() == null ? null : now.plus(bind.remaining()));
    }

    /** Returns the entries with this login name. */
    public List<LdapUser> find(String name) throws LdapFailure {
        return find(List.of(name)).getOrDefault(name, List.of());
    }

    /** Returns the entries that have one of these login names. Each entry is listed under all of its names. */
    public Map<String, List<LdapUser>> find(List<String> names) throws LdapFailure {
        Map<String, List<LdapUser>> users = new HashMap<>();
        Filter filter = layout.named(names);
        requireComplete(searchUsers(filter, users, new HashMap<>()));
        return users.isEmpty() ? users : withPermissions(users, filter);
    }

    /**
     * Lists all users. The server may truncate the listing, so each name in {@code known} that the listing lacks is
     * also looked up directly. A known name is therefore missing from the result only if the directory really has no
     * such user.
     */
    public LdapUserListing list(Collection<String> known) throws LdapFailure {
        Map<String, List<LdapUser>> users = new TreeMap<>();
        Map<String, String> rejected = new TreeMap<>();
        boolean complete = searchUsers(layout.allUsers(), users, rejected);
        if (complete) {
            withPermissions(users, layout.allUsers());
        } else {
            users.clear();
        }
        List<String> absent =
                known.stream().filter(name -> !users.containsKey(name)).toList();
        for (List<String> names : Lists.partition(absent, NAMES_PER_LOOKUP)) {
            Map<String, List<LdapUser>> found = find(names);
            names.stream().filter(found::containsKey).forEach(name -> users.put(name, found.get(name)));
        }
        return new LdapUserListing(users, complete, describeRejected(rejected));
    }

    /**
     * Adds the entries that lack the login attribute to the rejected ones, and describes those that the required group
     * would admit.
     *
     * @param rejected the reasons, by DN
     */
    private List<String> describeRejected(Map<String, String> rejected) throws LdapFailure {
        search(
                LdapLoginStep.SEARCH,
                layout.base(),
                layout.usersWithoutName(),
                entry -> rejected.put(entry.getDN(), "it has no " + layout.loginAttribute()),
                SearchRequest.NO_ATTRIBUTES);
        String group = layout.requiredGroup();
        if (group != null && !rejected.isEmpty()) {
            Set<String> members = members(group, layout.userFilter());
            // A POSIX group lists names instead of DNs, so it does not show whether such an entry is a member.
            if (members.stream().allMatch(member -> member.startsWith(DN_PREFIX))) {
                rejected.keySet().removeIf(dn -> !members.contains(normalized(dn)));
            }
        }
        return rejected.entrySet().stream()
                .map(each -> each.getKey() + ": " + each.getValue())
                .toList();
    }

    private String whyUnusable(String value) {
        return "its " + layout.loginAttribute() + " " + value
                + (value.indexOf('@') >= 0 && !value.toLowerCase(Locale.ROOT).endsWith("@" + layout.domain())
                        ? " is not in the domain " + layout.domain()
                        : " is not valid as the local part of a JID");
    }

    private boolean searchUsers(Filter filter, Map<String, List<LdapUser>> users, Map<String, String> rejected)
            throws LdapFailure {
        OpenLdapPasswordPolicies known = policies();
        Set<String> shadowAccounts = new HashSet<>();
        boolean complete = search(
                LdapLoginStep.SEARCH,
                layout.base(),
                filter,
                entry -> {
                    if (entry.hasObjectClass("shadowAccount") && layout.schema() == LdapSchema.OPENLDAP) {
                        shadowAccounts.add(entry.getDN());
                    }
                    String[] values = entry.getAttributeValues(layout.loginAttribute());
                    List<String> names = Arrays.stream(values == null ? new String[0] : values)
                            .map(layout::localPart)
                            .filter(Objects::nonNull)
                            .distinct()
                            .toList();
                    names.forEach(name -> users.computeIfAbsent(name, first -> new ArrayList<>(1))
                            .add(layout.schema().user(name, names, entry, known, now)));
                    if (names.isEmpty()) {
                        rejected.put(
                                entry.getDN(),
                                values == null
                                        ? "the service account cannot read its " + layout.loginAttribute()
                                        : whyUnusable(LdapSchema.text(entry, layout.loginAttribute())));
                    }
                },
                layout.schema().attributes(layout.loginAttribute()));
        if (complete && known.supported() && !users.isEmpty()) {
            markUnreadable(users, filter, "pwdAccountLockedTime", dn -> true);
        }
        if (complete && !shadowAccounts.isEmpty()) {
            markUnreadable(users, filter, "shadowExpire", shadowAccounts::contains);
        }
        return complete;
    }

    private OpenLdapPasswordPolicies policies() throws LdapFailure {
        if (policies == null) {
            try {
                policies = layout.schema() == LdapSchema.OPENLDAP
                        ? OpenLdapPasswordPolicies.read(connection, layout.base())
                        : OpenLdapPasswordPolicies.NONE;
            } catch (LDAPException failure) {
                throw new LdapFailure(LdapLoginStep.SEARCH, "cannot read the password policies", failure);
            }
        }
        return policies;
    }

    /**
     * Marks the users for whom an optional attribute is hidden. A search result does not tell a hidden attribute from an
     * absent one, but a filter does: both a presence test and its negation are undefined for a hidden attribute (RFC 4511
     * 4.5.1.7).
     */
    private void markUnreadable(
            Map<String, List<LdapUser>> users, Filter scope, String attribute, Predicate<String> applies)
            throws LdapFailure {
        Filter present = Filter.createPresenceFilter(attribute);
        Filter visible = Filter.createANDFilter(scope, Filter.createORFilter(present, Filter.createNOTFilter(present)));
        Set<String> readable = new HashSet<>();
        if (search(
                LdapLoginStep.SEARCH,
                layout.base(),
                visible,
                entry -> readable.add(entry.getDN()),
                SearchRequest.NO_ATTRIBUTES)) {
            users.values()
                    .forEach(entries ->
                            entries.replaceAll(user -> applies.test(user.dn()) && !readable.contains(user.dn())
                                    ? user.withUnreadable(attribute)
                                    : user));
        }
    }

    /**
     * Sets {@link LdapUser#permitted} of each user according to membership in the group that is required for login.
     * {@code scope} is the filter with which the users were found.
     */
    private Map<String, List<LdapUser>> withPermissions(Map<String, List<LdapUser>> users, Filter scope)
            throws LdapFailure {
        String group = layout.requiredGroup();
        if (group != null) {
            Set<String> members = members(group, scope);
            users.values()
                    .forEach(entries ->
                            entries.replaceAll(user -> user.withPermission(members.contains(normalized(user.dn()))
                                    || user.names().stream().anyMatch(members::contains))));
        }
        return users;
    }

    /** A group that becomes a shared roster. Several groups may have the same name. */
    public record RosterGroup(String dn, String name) {}

    /**
     * Reads the members of the roster groups that {@code read} lacks, and adds them to it. Groups that no longer exist
     * are removed from it. At least one group is read, and further ones until {@code timeIsUp} returns true.
     *
     * @param users the users who count as members
     * @param read the login names of the members, by group
     * @return the number of groups that remain to be read
     */
    public int readRosterGroups(
            Collection<LdapUser> users, Map<RosterGroup, Set<String>> read, BooleanSupplier timeIsUp)
            throws LdapFailure {
        Map<String, List<String>> namesByKey = new HashMap<>();
        for (LdapUser user : users) {
            namesByKey
                    .computeIfAbsent(normalized(user.dn()), first -> new ArrayList<>(1))
                    .add(user.name());
            user.names().forEach(alias -> namesByKey.putIfAbsent(alias, List.of(user.name())));
            namesByKey.put(user.name(), List.of(user.name()));
        }
        Set<RosterGroup> groups = rosterGroups();
        read.keySet().retainAll(groups);
        for (RosterGroup group : groups) {
            if (!read.containsKey(group)) {
                Set<String> names = new HashSet<>();
                members(group.dn(), layout.allUsers())
                        .forEach(key -> names.addAll(namesByKey.getOrDefault(key, List.of())));
                read.put(group, names);
                if (timeIsUp.getAsBoolean()) {
                    break;
                }
            }
        }
        return groups.size() - read.size();
    }

    private Set<RosterGroup> rosterGroups() throws LdapFailure {
        Set<RosterGroup> groups = new LinkedHashSet<>();
        Filter filter = layout.rosterGroups();
        if (filter != null) {
            requireComplete(search(
                    LdapLoginStep.GROUP,
                    layout.groupBase(),
                    filter,
                    entry -> groups.add(new RosterGroup(entry.getDN(), LdapSchema.text(entry, "cn"))),
                    "cn"));
        }
        groups.removeIf(group -> group.name().isEmpty());
        return groups;
    }

    /** Returns the normalised DNs of a group's members, and the login names of those that a POSIX group lists. */
    private Set<String> members(String group, Filter scope) throws LdapFailure {
        boolean nested = layout.schema() == LdapSchema.ACTIVE_DIRECTORY;
        SearchResultEntry entry = nested
                ? read(LdapLoginStep.GROUP, group, "cn")
                : read(LdapLoginStep.GROUP, group, "member", "uniqueMember", "memberUid");
        if (entry == null) {
            throw new LdapFailure(
                    LdapLoginStep.GROUP,
                    "the group " + group + " does not exist, or the service account cannot read it");
        }
        Set<String> members = new HashSet<>();
        if (nested) {
            Filter inGroup = Filter.createExtensibleMatchFilter("memberOf", IN_CHAIN, false, group);
            requireComplete(search(
                    LdapLoginStep.GROUP,
                    layout.base(),
                    Filter.createANDFilter(scope, inGroup),
                    user -> members.add(normalized(user.getDN())),
                    SearchRequest.NO_ATTRIBUTES));
            return members;
        }
        entry.getAttributes().forEach(attribute -> {
            for (String value : attribute.getValues()) {
                String name = attribute.getBaseName().equalsIgnoreCase("memberUid")
                        ? layout.localPart(value)
                        : normalized(value);
                if (name != null) {
                    members.add(name);
                }
            }
        });
        return members;
    }

    /** Reads a user's names and photo. Returns null if the entry no longer exists. */
    public @Nullable LdapUserProfile profile(LdapUser user) throws LdapFailure {
        SearchResultEntry entry = read(
                LdapLoginStep.SEARCH, user.dn(), "displayName", "cn", "givenName", "sn", "thumbnailPhoto", "jpegPhoto");
        if (entry == null) {
            return null;
        }
        byte[] photo =
                entry.getAttributeValueBytes(entry.hasAttribute("thumbnailPhoto") ? "thumbnailPhoto" : "jpegPhoto");
        return new LdapUserProfile(
                LdapSchema.text(entry, "displayName", "cn"),
                LdapSchema.text(entry, "givenName"),
                LdapSchema.text(entry, "sn"),
                photo == null ? new byte[0] : photo);
    }

    private @Nullable SearchResultEntry read(LdapLoginStep step, String dn, String... attributes) throws LdapFailure {
        try {
            return connection.getEntry(dn, attributes);
        } catch (LDAPException failure) {
            throw new LdapFailure(step, "cannot read " + dn, failure);
        }
    }

    /** Searches page by page (RFC 2696). Returns false if a size limit has truncated the result. */
    private boolean search(
            LdapLoginStep step, String base, Filter filter, Consumer<SearchResultEntry> entries, String... attributes)
            throws LdapFailure {
        SearchRequest request = new SearchRequest(base, SearchScope.SUB, filter, attributes);
        ASN1OctetString cookie = null;
        try {
            for (int read = 0; read < MAX_ENTRIES; ) {
                request.setControls(new SimplePagedResultsControl(PAGE_ENTRIES, cookie, false));
                SearchResult page = connection.search(request);
                page.getSearchEntries().forEach(entries);
                SimplePagedResultsControl next = SimplePagedResultsControl.get(page);
                if (next == null || !next.moreResultsToReturn()) {
                    return true;
                }
                cookie = next.getCookie();
                read += Math.max(page.getEntryCount(), PAGE_ENTRIES);
            }
            return false;
        } catch (LDAPException failure) {
            if (failure.getResultCode().equals(ResultCode.SIZE_LIMIT_EXCEEDED)
                    || failure.getResultCode().equals(ResultCode.ADMIN_LIMIT_EXCEEDED)) {
                return false;
            }
            throw new LdapFailure(step, "the search below " + base + " failed", failure);
        }
    }

    private static void requireComplete(boolean complete) throws LdapFailure {
        if (!complete) {
            throw new LdapFailure(
                    LdapLoginStep.SEARCH,
                    "a search exceeded the server's size limit; raise that limit for the service account");
        }
    }

    /**
     * Returns a normalized form of a DN, so that equivalent DNs compare equal. The result starts with {@code dn:}, so
     * that it cannot be confused with a login name.
     */
    static String normalized(String dn) {
        try {
            return DN_PREFIX + DN.normalize(dn);
        } catch (LDAPException invalid) {
            return DN_PREFIX + dn;
        }
    }
}
