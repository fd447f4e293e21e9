package org.trestle.feature.ldap;

import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.ExternalAccountStore;
import org.trestle.auth.ldap.LdapUser;

/**
 * Selects the account of a directory entry whose login attribute has several values, such as a person's mail addresses.
 * The choice is made once, because the link between the account and the entry decides from then on.
 */
final class AccountNameSelector {
    private final String domain;
    private final ExternalAccountStore accounts;
    private final Map<String, List<LdapUser>> entriesByName;

    /** @param entriesByName must contain all entries that share a name with an entry that is passed to a method */
    AccountNameSelector(String domain, ExternalAccountStore accounts, Map<String, List<LdapUser>> entriesByName) {
        this.domain = domain;
        this.accounts = accounts;
        this.entriesByName = entriesByName;
    }

    /**
     * Returns the names of the entry's accounts. There are several only if an earlier release has created one for each
     * name; all of them may be in use, so they are kept.
     */
    List<String> namesOf(LdapUser entry) {
        if (entry.names().size() == 1) {
            return entry.names();
        }
        List<String> linked = entry.names().stream()
                .filter(name -> entry.entryId().equals(linkedEntryId(name)))
                .toList();
        return linked.isEmpty() ? List.of(firstChoice(entry)) : linked;
    }

    /**
     * Prefers a name that no other entry has, then one whose account is waiting to be linked, and then the first. A name
     * is not preferred for being linked to another entry, because taking it deletes that account.
     */
    private String firstChoice(LdapUser entry) {
        List<String> unique = entry.names().stream()
                .filter(name -> entriesByName.getOrDefault(name, List.of()).size() <= 1)
                .toList();
        return unique.stream()
                .filter(name -> accounts.read(name + "@" + domain) != null && linkedEntryId(name) == null)
                .findFirst()
                .orElse(unique.isEmpty() ? entry.names().get(0) : unique.get(0));
    }

    private @Nullable String linkedEntryId(String name) {
        ExternalAccountStore.AccountState account = accounts.read(name + "@" + domain);
        return account == null || account.link() == null ? null : account.link().entryId();
    }

    /**
     * Returns the entries by name, without the names that no entry uses for its account.
     *
     * @param relinkable whether a name also counts if its account is linked to an entry that no longer exists
     */
    Map<String, List<LdapUser>> accountNames(boolean relinkable) {
        Set<String> entryIds = new HashSet<>();
        entriesByName.values().forEach(entries -> entries.forEach(entry -> entryIds.add(entry.entryId())));
        Map<String, List<LdapUser>> selected = new TreeMap<>();
        entriesByName.forEach((name, entries) -> {
            String formerId = relinkable ? linkedEntryId(name) : null;
            if ((formerId != null && !entryIds.contains(formerId))
                    || entries.stream().anyMatch(entry -> namesOf(entry).contains(name))) {
                selected.put(name, entries);
            }
        });
        return selected;
    }
}
