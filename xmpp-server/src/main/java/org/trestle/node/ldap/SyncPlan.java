package org.trestle.node.ldap;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.ExternalAccountStore;
import org.trestle.auth.ldap.LdapListing;
import org.trestle.auth.ldap.LdapUser;

/**
 * The changes that make the accounts of a domain agree with a listing of its directory. Changes that look like a fault of
 * the directory instead of its administrator's intent are held back and reported as problems.
 */
final class SyncPlan {
    /** From this number on, missing users are held back if they are the majority, and changed entry IDs in any case. */
    private static final int SUSPICIOUS_COUNT = 5;

    private static final int MAX_NAMES_SHOWN = 5;

    /** Replaces the password marker of an account that awaits the operator's decision, so that no later run deletes it. */
    private static final String HELD_MARKER = "held";

    /** What the operator has confirmed. */
    enum Approval {
        /** Suspend the missing users, however many there are. */
        SUSPEND_MISSING,
        /** Entries with new IDs are the same people. */
        KEEP_DATA,
        /** Entries with new IDs are other people, however many there are. */
        DELETE_DATA,
        /** Local accounts belong to the entries with the same names. */
        ADOPT
    }

    /** The new link and suspension of an existing account. */
    record Update(ExternalAccountStore.AccountState account, ExternalAccountStore.Link link, boolean suspended) {}

    final List<Update> updates = new ArrayList<>();

    /** The users who need a new account. */
    final List<LdapUser> newcomers = new ArrayList<>();

    /** The users whose login name belongs to the account of another entry, which must be deleted first. */
    final List<LdapUser> successors = new ArrayList<>();

    /** The users who may log in and have, or will get, a linked account. */
    final List<LdapUser> active = new ArrayList<>();

    /** The conditions that need an operator. */
    final List<String> problems = new ArrayList<>();

    /** The names of directory users who have a local account instead. */
    final List<String> shadowed = new ArrayList<>();

    private final String domain;
    private final Set<Approval> approvals;
    private final List<ExternalAccountStore.AccountState> missing = new ArrayList<>();
    private final List<String> unusable = new ArrayList<>();
    private boolean reliable;

    /** Whether so many users are missing that the directory may be in the middle of a rebuild. */
    private boolean missingHeld;

    /** @param linked the linked accounts by name, as they were before the directory was read */
    SyncPlan(
            String domain,
            Map<String, ExternalAccountStore.AccountState> linked,
            LdapListing listing,
            ExternalAccountStore accounts,
            Set<Approval> approvals) {
        this.domain = domain;
        this.approvals = approvals;
        this.reliable = listing.complete();
        if (!listing.complete()) {
            problems.add(
                    "the list of users exceeds the server's size limit, so new users appear only when they log in and shared rosters are not updated; raise that limit for the service account");
        }
        linked.forEach(
                (name, account) -> planLinked(name, account, listing.users().getOrDefault(name, List.of())));
        listing.users().forEach((name, entries) -> {
            if (!linked.containsKey(name)) {
                planUnlinked(name, entries, accounts.read(name + "@" + domain));
            }
        });
        decideMissing(linked, listing);
        decideSuccessors(linked);
        if (!unusable.isEmpty()) {
            problems.add(
                    "these users cannot log in, because several entries have their name or the entry's ID is not readable: "
                            + abbreviate(unusable));
        }
    }

    /** Returns whether {@link #active} is the whole truth, so that others may be removed from shared rosters. */
    boolean isReliable() {
        return reliable;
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
            // Nothing is deleted until a successor can actually use the name.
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
        if (!user.link().equals(account.link()) || account.status().suspended() == user.mayLogIn()) {
            updates.add(new Update(account, user.link(), !user.mayLogIn()));
        }
        if (user.mayLogIn()) {
            active.add(user);
        }
    }

    private void planUnlinked(
            String name, List<LdapUser> entries, ExternalAccountStore.@Nullable AccountState account) {
        LdapUser user = entries.get(0);
        if (entries.stream().noneMatch(LdapUser::mayLogIn) || (account != null && account.link() != null)) {
            return; // An account with a link was created by a login while the directory was being read.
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

    private void decideMissing(Map<String, ExternalAccountStore.AccountState> linked, LdapListing listing) {
        long before = linked.values().stream()
                .filter(account -> !account.status().suspended())
                .count();
        boolean suspicious = (listing.users().isEmpty() && missing.size() > 1)
                || (missing.size() >= SUSPICIOUS_COUNT && missing.size() * 2L > before);
        if (suspicious && !approvals.contains(Approval.SUSPEND_MISSING)) {
            reliable = false;
            missingHeld = true;
            problems.add(missing.size() + " of " + before
                    + " users have disappeared from the directory or its required group, and were not suspended; if that is intended, run \"xmpp ldap sync "
                    + domain + " --suspend-missing\"");
        } else {
            missing.forEach(this::suspend);
        }
    }

    /** A directory that was rebuilt gives every entry a new ID, which must not delete everybody's data. */
    private void decideSuccessors(Map<String, ExternalAccountStore.AccountState> linked) {
        int count = successors.size();
        if (count == 0) {
            return;
        }
        boolean suspicious = missingHeld || count >= SUSPICIOUS_COUNT || (count > 1 && count * 2 >= linked.size());
        if (approvals.contains(Approval.KEEP_DATA)) {
            successors.forEach(user -> update(Objects.requireNonNull(linked.get(user.name())), user));
            successors.clear();
        } else if (approvals.contains(Approval.DELETE_DATA)
                || !(suspicious || successors.stream().anyMatch(user -> isHeld(linked.get(user.name()))))) {
            active.addAll(successors);
        } else {
            reliable = false;
            problems.add("the entries of " + count + " users have new IDs, so their accounts are suspended: "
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
        updates.add(new Update(account, Objects.requireNonNull(account.link()), true));
    }

    static String abbreviate(List<String> names) {
        return String.join(", ", names.subList(0, Math.min(names.size(), MAX_NAMES_SHOWN)))
                + (names.size() > MAX_NAMES_SHOWN ? " and " + (names.size() - MAX_NAMES_SHOWN) + " more" : "");
    }
}
