package org.trestle.feature.ldap;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.ExternalAccountStore;
import org.trestle.auth.accounts.MassSuspensionGuard;
import org.trestle.auth.ldap.LdapUser;
import org.trestle.auth.ldap.LdapUserListing;
import org.trestle.base.text.NameLists;

/**
 * The changes that make a domain's accounts match a listing of its LDAP directory. Deletions, and mass changes that may result from a
 * fault in the directory, are not applied; they are reported as problems for the operator to confirm.
 */
final class SyncPlan {
    private static final int MAX_NAMES_SHOWN = 5;
    private static final int MAX_WARNINGS = 100;

    /**
     * A special value for the password marker in an account's link to its LDAP entry. It means that the entry's ID has
     * changed and that the operator has not yet decided what to do.
     */
    private static final String HELD_MARKER = "held";

    /** The confirmations that an operator can give for changes that a synchronization does not make automatically. */
    enum Approval {
        /**
         * The operator confirms that the accounts of all users who have disappeared from the LDAP directory are to be
         * suspended, however many there are.
         */
        SUSPEND_MISSING,
        /**
         * The operator confirms that the LDAP entries whose IDs have changed still belong to the same people. Their
         * accounts and data are kept.
         */
        KEEP_DATA,
        /**
         * The operator confirms that the LDAP entries whose IDs have changed belong to different people. The old
         * accounts are deleted.
         */
        DELETE_DATA,
        /** The operator confirms that each local account is to be linked to the LDAP entry with the same name. */
        ADOPT
    }

    /**
     * An update of an existing account: its link to a directory entry, and whether it is suspended.
     *
     * @param passwordEnded whether the password with which its devices have logged in is no longer valid
     */
    record Update(
            ExternalAccountStore.AccountState account,
            ExternalAccountStore.Link link,
            boolean suspended,
            boolean passwordEnded) {
        static Update of(ExternalAccountStore.AccountState account, LdapUser user) {
            return new Update(
                    account, user.link(), !user.mayLogIn(), account.isLocal() || user.revokesLoginsOf(account.link()));
        }
    }

    final List<Update> updates = new ArrayList<>();

    /** The users who need a new account. */
    final List<LdapUser> newcomers = new ArrayList<>();

    /**
     * The LDAP users whose login name is in use by an account that is linked to a different LDAP entry. The old account
     * must be deleted before the new one is created.
     */
    final List<LdapUser> successors = new ArrayList<>();

    /**
     * The directory users who may log in, and whose account is linked to their entry or will be linked by this plan.
     */
    final List<LdapUser> active = new ArrayList<>();

    /** The problems found during planning that need an operator's attention. */
    final List<String> problems = new ArrayList<>();

    /**
     * The names of the LDAP users who are hidden by a local account with the same name. Such an account is not linked
     * to the directory.
     */
    final List<String> shadowed = new ArrayList<>();

    /**
     * The entries that have no account or several, each with the reason. They raise no alarm, because a directory may
     * contain people of other domains.
     */
    final List<String> warnings = new ArrayList<>();

    private final String domain;
    private final Set<Approval> approvals;
    private final List<ExternalAccountStore.AccountState> missing = new ArrayList<>();
    private final List<String> unusable = new ArrayList<>();
    private boolean reliable;

    /**
     * Plans the changes that make the accounts match the directory listing.
     *
     * @param linked the accounts that are linked to LDAP entries, by name. They must have been read before the
     *     directory.
     */
    SyncPlan(
            String domain,
            Map<String, ExternalAccountStore.AccountState> linked,
            LdapUserListing listing,
            ExternalAccountStore accounts,
            Set<Approval> approvals) {
        this.domain = domain;
        this.approvals = approvals;
        this.reliable = listing.complete();
        if (!listing.complete()) {
            problems.add(
                    "the list of users exceeds the server's size limit, so new users appear only when they log in and shared rosters are not updated; raise that limit for the service account");
        }
        Map<String, List<LdapUser>> users = new AccountNameSelector(domain, accounts, listing.users())
                .accountNames(approvals.contains(Approval.KEEP_DATA));
        linked.forEach((name, account) -> planLinked(name, account, users.getOrDefault(name, List.of())));
        users.forEach((name, entries) -> {
            if (!linked.containsKey(name)) {
                planUnlinked(name, entries, accounts.read(name + "@" + domain));
            }
        });
        decideMissing(linked, listing);
        reportUnreadable(users);
        decideSuccessors(linked);
        addWarnings(listing.rejected());
        if (!unusable.isEmpty()) {
            problems.add(
                    "these users cannot log in, because several entries have their name or the entry's ID is not readable: "
                            + abbreviate(unusable));
        }
    }

    /**
     * Returns whether {@link #active} is known to be the complete list of users who may log in. Users who are absent
     * from that list may be removed from shared rosters only if it is complete.
     */
    boolean isReliable() {
        return reliable;
    }

    private void addWarnings(List<String> rejected) {
        Map<String, List<String>> namesByDn = new TreeMap<>();
        active.forEach(user ->
                namesByDn.computeIfAbsent(user.dn(), dn -> new ArrayList<>(1)).add(user.name()));
        List<String> all = new ArrayList<>();
        rejected.forEach(entry -> all.add("no account for " + entry));
        namesByDn.forEach((dn, names) -> {
            if (names.size() > 1) {
                all.add(dn + " has several accounts: " + abbreviate(names)
                        + "; delete the unused ones with \"xmpp user del\"");
            }
        });
        warnings.addAll(all.subList(0, Math.min(all.size(), MAX_WARNINGS)));
        if (all.size() > MAX_WARNINGS) {
            warnings.add((all.size() - MAX_WARNINGS)
                    + " more entries have no account or several; --user-filter excludes entries that need none");
        }
    }

    private void reportUnreadable(Map<String, List<LdapUser>> users) {
        Map<String, List<String>> namesByAttribute = new TreeMap<>();
        users.forEach((name, entries) -> entries.stream()
                .filter(LdapUser::permitted)
                .map(LdapUser::unreadable)
                .filter(Objects::nonNull)
                .forEach(attribute -> namesByAttribute
                        .computeIfAbsent(attribute, first -> new ArrayList<>())
                        .add(name)));
        namesByAttribute.forEach((attribute, names) -> problems.add("the service account cannot read " + attribute
                + ", so it is unknown whether these users are disabled, and their clients must repeat the password every "
                + LdapDomain.UNVERIFIED_LOGIN_LIFETIME.toMinutes() + " minutes: " + abbreviate(names)
                + "; allow the service account to read that attribute"));
    }

    private void planLinked(String name, ExternalAccountStore.AccountState account, List<LdapUser> entries) {
        ExternalAccountStore.Link link = Objects.requireNonNull(account.link());
        LdapUser user = entries.stream()
                .filter(entry -> entry.entryId().equals(link.entryId()))
                .findFirst()
                .orElse(entries.isEmpty() ? null : entries.get(0));
        if (entries.size() > 1 || (user != null && user.entryId().isEmpty())) {
            unusable.add(name);
        }
        if (user == null) {
            markMissing(account);
        } else if (user.entryId().equals(link.entryId())) {
            if (user.disabledBy() == null && !user.permitted()) {
                markMissing(account);
            } else {
                update(account, user);
            }
        } else if (user.entryId().isEmpty() || entries.size() > 1 || !user.mayLogIn()) {
            // The login name now belongs to a different LDAP entry, which cannot log in. Treat the account's previous
            // user as missing from the directory. The account's data is kept until the new entry is able to log in.
            markMissing(account);
        } else {
            successors.add(user);
        }
    }

    private void markMissing(ExternalAccountStore.AccountState account) {
        if (!account.status().suspended()) {
            missing.add(account);
        }
    }

    private void update(ExternalAccountStore.AccountState account, LdapUser user) {
        if (user.unreadable() != null && account.status().suspended()) {
            return; // The user may still be disabled. Only a successful login shows otherwise.
        }
        if (!user.link().equals(account.link()) || account.status().suspended() == user.mayLogIn()) {
            updates.add(Update.of(account, user));
        }
        if (user.mayLogIn()) {
            active.add(user);
        }
    }

    private void planUnlinked(
            String name, List<LdapUser> entries, ExternalAccountStore.@Nullable AccountState account) {
        LdapUser user = entries.get(0);
        if (entries.stream().noneMatch(LdapUser::mayLogIn) || (account != null && account.link() != null)) {
            // Skip a user who may not log in. Also skip a user whose account is already linked, which happens if the
            // user's first login occurred while the directory was being read.
            return;
        }
        if (entries.size() > 1 || user.entryId().isEmpty()) {
            unusable.add(name);
        } else if (account == null) {
            newcomers.add(user);
            active.add(user);
        } else if (!account.isLocal()
                || (approvals.contains(Approval.ADOPT) && account.status().expiry() == null)) {
            update(account, user);
        } else {
            shadowed.add(name);
        }
    }

    private void decideMissing(Map<String, ExternalAccountStore.AccountState> linked, LdapUserListing listing) {
        long before = linked.values().stream()
                .filter(account -> !account.status().suspended())
                .count();
        boolean suspicious = MassSuspensionGuard.isSuspicious(
                missing.size(), before, listing.users().isEmpty());
        if (suspicious && !approvals.contains(Approval.SUSPEND_MISSING)) {
            reliable = false;

            problems.add(missing.size() + " of " + before
                    + " users have disappeared from the directory or its required group, and were not suspended; if that is intended, run \"xmpp ldap sync "
                    + domain + " --suspend-missing\"");
        } else {
            missing.forEach(this::suspend);
        }
    }

    /**
     * Decides what happens to accounts whose login name now belongs to an LDAP entry with a different ID. They are
     * suspended until the operator decides, because an entry that is deleted and added again gets a new ID too.
     */
    private void decideSuccessors(Map<String, ExternalAccountStore.AccountState> linked) {
        int count = successors.size();
        if (count == 0) {
            return;
        }
        if (approvals.contains(Approval.KEEP_DATA)) {
            successors.forEach(user -> update(Objects.requireNonNull(linked.get(user.name())), user));
            successors.clear();
        } else if (approvals.contains(Approval.DELETE_DATA)) {
            active.addAll(successors);
        } else {
            // A few waiting users must not stop the updates of everybody's groups, but a rebuilt directory does.
            reliable &= count < MassSuspensionGuard.SUSPICIOUS_COUNT && (count == 1 || count * 2 < linked.size());
            problems.add((count == 1
                            ? "the entry of 1 user has a new ID, so the account is suspended: "
                            : "the entries of " + count + " users have new IDs, so their accounts are suspended: ")
                    + abbreviate(successors.stream().map(LdapUser::name).toList()) + "; run \"xmpp ldap sync " + domain
                    + " --keep-data\" if they are the same people, or \"xmpp ldap sync " + domain
                    + " --delete-data\" if they are not");
            for (LdapUser user : successors) {
                ExternalAccountStore.AccountState account = Objects.requireNonNull(linked.get(user.name()));
                if (!isHeld(account)) {
                    updates.add(new Update(
                            account,
                            new ExternalAccountStore.Link(
                                    Objects.requireNonNull(account.link()).entryId(), HELD_MARKER),
                            true,
                            true));
                }
            }
            successors.clear();
        }
    }

    private static boolean isHeld(ExternalAccountStore.@Nullable AccountState account) {
        return account != null
                && account.link() != null
                && account.link().passwordMarker().equals(HELD_MARKER);
    }

    private void suspend(ExternalAccountStore.AccountState account) {
        updates.add(new Update(account, Objects.requireNonNull(account.link()), true, true));
    }

    static String abbreviate(List<String> names) {
        return NameLists.abbreviate(names, MAX_NAMES_SHOWN);
    }
}
