package org.trestle.admin.capability;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.runtime.console.OutputFields;

/**
 * Declares what a {@link SettingsSection} means for access. From this, apply knows which changes would undo a revocation, and
 * what ends when the file stops stating it. Secrets and lists of accounts need no declaration.
 *
 * @param <T> the stored form of an entry
 */
public final class SettingAccess<T> {
    private final Map<String, List<String>> closedValues = new HashMap<>();
    private final Set<String> keptIfOmitted = new HashSet<>();
    private final Map<String, OutputFields.Getter<T, Object>> versions = new HashMap<>();
    private final Set<String> neverEmpty = new HashSet<>();
    private final Map<String, String> prunedBy = new HashMap<>();
    private boolean logins;
    private Predicate<T> disabled = entry -> false;
    private Predicate<T> replaced = entry -> false;
    private Predicate<T> admitting = entry -> false;

    SettingAccess() {}

    // The methods that capabilities call.

    /** Declares that each entry can log in. Its deletion, and the loss of a grant or an item, is then a lockout. */
    public SettingAccess<T> logins() {
        logins = true;
        return this;
    }

    /** Declares a field that gives access unless it has the value {@code closed}, which it gets when it is pruned. */
    public SettingAccess<T> grant(String field, @Nullable Object closed) {
        closedValues.put(field, SettingType.valueOf(closed));
        return this;
    }

    /** Like {@link #grant}, for a field that is never pruned, because a new entry does not start with the closed value. */
    public SettingAccess<T> revocable(String field, Object closed) {
        keptIfOmitted.add(field);
        return grant(field, closed);
    }

    /** Lets {@code --prune} close a grant that the file has never managed, if the file states another field of its entry. */
    public SettingAccess<T> prunedIfStated(String grant, String other) {
        prunedBy.put(grant, other);
        return this;
    }

    /** Declares a list whose last item cannot be removed, and is reported as remaining access instead. */
    public SettingAccess<T> neverEmpty(String field) {
        neverEmpty.add(field);
        return this;
    }

    /** Supplies a value that changes with a secret whose own getter does not return it. */
    public SettingAccess<T> version(String field, OutputFields.Getter<T, Object> getter) {
        versions.put(field, getter);
        return this;
    }

    /** Selects the accounts to which apply gives no role and no membership. */
    public SettingAccess<T> disabledIf(Predicate<T> condition) {
        disabled = condition;
        return this;
    }

    /** Selects the entries whose secrets a revocation may have replaced. It decides where no earlier apply is on record. */
    public SettingAccess<T> mayBeReplacedIf(Predicate<T> condition) {
        replaced = condition;
        return this;
    }

    /** Selects the entries whose ordinary values give access. The role audit gets no export of a section that has one. */
    public SettingAccess<T> secretIf(Predicate<T> condition) {
        admitting = condition;
        return this;
    }

    // The methods that apply and export call.

    public boolean isSecret(T stored) {
        return admitting.test(stored);
    }

    public boolean hasLogins() {
        return logins;
    }

    /** Returns null for a field that is no grant. */
    public @Nullable List<String> closedValue(String field) {
        return closedValues.get(field);
    }

    /** Returns the field whose presence in the file lets {@code --prune} remove what the file omits from this one. */
    public String prunedBy(String field) {
        return prunedBy.getOrDefault(field, field);
    }

    public boolean isNeverEmpty(String field) {
        return neverEmpty.contains(field);
    }

    public boolean isKeptIfOmitted(String field) {
        return keptIfOmitted.contains(field);
    }

    /** Returns whether the getter of a secret's field returns the secret itself. */
    public boolean isReadable(String field) {
        return !versions.containsKey(field);
    }

    /** Returns a text that changes with a stored secret, and may be the secret. It is empty if there is none. */
    public String versionOf(SettingsSection.Field<T> field, T stored) {
        return String.join(
                "",
                SettingType.valueOf(
                        versions.getOrDefault(field.name(), field.getter()).of(stored)));
    }

    public boolean isDisabled(T stored) {
        return disabled.test(stored);
    }

    public boolean mayBeReplaced(T stored) {
        return replaced.test(stored);
    }
}
