package org.trestle.admin.capability;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Tables;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.xmpp.policy.ClusterWideSetting;

/**
 * Declares a top-level name of the settings file: how its values are read from the cluster, and which commands change them.
 * Export, diff, apply and the reference page are derived from this. A capability builds it once, and it is only read afterwards.
 *
 * <p>A command is given as a template, such as {@code user add <> <role>}, in which {@code <>} is the entry's name and
 * {@code <role>} is a field. The command's options receive the fields that have their names in the HTTP API, or a fixed value
 * as in {@code --affiliation=owner}. The rules are tried in order, each against the state that the previous one has left.
 *
 * @param <T> the stored form of an entry
 */
public final class SettingsSection<T> {
    public enum Shape {
        /** One value, which is a field with the name of the section. */
        VALUE,
        /** One entry, whose name is empty. It may be absent, as for an outside service that is not configured. */
        SINGLE,
        NAMED
    }

    /** Sections are applied by stage, and then in the order of their capabilities. */
    public enum Stage {
        DOMAINS,
        SERVICES,
        ACCOUNTS,
        MEMBERSHIPS
    }

    public enum Action {
        /** Creates an absent entry. */
        ADD,
        /** Passes the fields that differ. */
        CHANGE,
        /** Creates or replaces an entry, and passes all fields. */
        PUT,
        /** Passes the items that a list in the cluster lacks. */
        ADD_ITEMS,
        /** Passes the {@linkplain SettingType#identity identities} of the items that are pruned. */
        REMOVE_ITEMS,
        /** Deletes an entry that is pruned. */
        REMOVE
    }

    /** @param conditions the values that fields must have for the rule to apply */
    public record Rule(Action action, String template, Map<String, String> conditions) {}

    /** @param matcher compares a value that cannot be read back, such as a password; null to compare with the getter's result */
    public record Field<T>(
            String name,
            SettingType type,
            OutputFields.Getter<T, Object> getter,
            @Nullable Matcher<T> matcher) {
        public List<String> valueIn(@Nullable T stored) {
            return stored == null ? List.of() : SettingType.valueOf(getter.of(stored));
        }
    }

    /** Receives the items of a list separated by commas. */
    @FunctionalInterface
    public interface Matcher<T> {
        boolean matches(T stored, String wanted) throws ConsoleException;
    }

    /**
     * The entries in the cluster. A new view is opened after each command.
     *
     * @param names the entries to export and to prune
     * @param finder may also find other entries
     */
    public record View<T>(Supplier<Collection<String>> names, OutputFields.Getter<String, T> finder) {
        public static <T> View<T> of(Collection<T> entries, Function<T, String> name) {
            Map<String, T> byName = entries.stream().collect(Collectors.toMap(name, Function.identity()));
            return new View<>(byName::keySet, byName::get);
        }
    }

    /** An entry as it will be when the file has been applied. */
    public interface Draft<T> {
        String name();

        /** Returns the present entry, or null for a new one. */
        @Nullable
        T stored();

        /** Returns the first item of a field from the file, or else from the cluster. It is empty if neither has one. */
        String text(String field);

        /** Returns the items that the file itself has for a field. */
        List<String> given(String field);

        default boolean gives(String field) {
            return !given(field).isEmpty();
        }

        /** Returns a field of another entry, like {@link #text(String)}. */
        String text(String section, String name, String field);

        /** Returns whether the file names or {@linkplain SettingsSection#implies implies} an entry. */
        boolean declares(String section, String name);

        /** Returns whether the file or the cluster has an entry that stays. */
        boolean exists(String section, String name);

        /** Returns the names of the entries that the file itself has in a section. */
        List<String> declaredNames(String section);

        /** Refuses an item that the file has in more than one of these lists. */
        void requireDisjoint(String... fields) throws ConsoleException;

        /** Returns the entries that this section will have. */
        List<String> remainingNames();

        boolean prunes();

        NodeContext node();
    }

    /** Refuses an entry like a {@link SettingType.Parser}, before anything is changed. */
    @FunctionalInterface
    public interface Check<T> {
        void check(Draft<T> entry) throws ConsoleException;
    }

    private final String name;
    private final Shape shape;
    private final SettingType keyType;
    private final Function<NodeContext, View<T>> reader;
    private final Map<String, Field<T>> fields = new LinkedHashMap<>();
    private final List<Rule> rules = new ArrayList<>();
    private final Map<String, Function<Draft<T>, String>> fallbacks = new HashMap<>();
    private final Map<String, Function<Draft<T>, List<String>>> implied = new HashMap<>();
    private final List<Check<T>> checks = new ArrayList<>();
    private List<String> tables = List.of(ClusterWideSetting.TABLE);
    private Stage stage = Stage.SERVICES;
    private final SettingAccess<T> access = new SettingAccess<>();
    private Function<T, String> instance = entry -> "";
    private Predicate<T> spared = entry -> false;
    private boolean sparesItems;
    private Check<T> removalCheck = entry -> {};

    private SettingsSection(String name, Shape shape, SettingType keyType, Function<NodeContext, View<T>> reader) {
        this.name = name;
        this.shape = shape;
        this.keyType = keyType;
        this.reader = reader;
    }

    public static SettingsSection<Tables> value(
            String name, SettingType type, OutputFields.Getter<Tables, Object> getter) {
        return new SettingsSection<Tables>(
                        name,
                        Shape.VALUE,
                        SettingType.TEXT,
                        node -> viewOf(node.cluster().tables()))
                .field(name, type, getter);
    }

    /** Declares a flag that one command turns on, and another off. */
    public static SettingsSection<Tables> flag(String name, Predicate<Tables> isOn, String on, String off) {
        return value(name, SettingType.FLAG, isOn::test).toggle(name, on, off);
    }

    public static <T> SettingsSection<T> single(String name, OutputFields.Getter<NodeContext, T> reader) {
        return new SettingsSection<>(name, Shape.SINGLE, SettingType.TEXT, node -> viewOf(reader.of(node)));
    }

    public static <T> SettingsSection<T> named(
            String name, SettingType keyType, Function<NodeContext, View<T>> reader) {
        return new SettingsSection<>(name, Shape.NAMED, keyType, reader);
    }

    private static <T> View<T> viewOf(@Nullable T only) {
        return View.of(only == null ? List.<T>of() : List.of(only), entry -> "");
    }

    // The methods that capabilities call.

    /** Names all tables that the commands write, unless that is only the table of each {@link ClusterWideSetting}. */
    public SettingsSection<T> storedIn(String... names) {
        tables = List.of(names);
        return this;
    }

    public SettingsSection<T> inStage(Stage other) {
        stage = other;
        return this;
    }

    public SettingsSection<T> field(String field, SettingType type, OutputFields.Getter<T, Object> getter) {
        return field(field, type, getter, null);
    }

    public SettingsSection<T> field(
            String field, SettingType type, OutputFields.Getter<T, Object> getter, @Nullable Matcher<T> matcher) {
        fields.put(field, new Field<>(field, type, getter, matcher));
        return this;
    }

    /** Supplies an argument of the commands that is no field, or a field that a new entry lacks. */
    public SettingsSection<T> fallback(String argument, Function<Draft<T>, String> value) {
        fallbacks.put(argument, value);
        return this;
    }

    /** Declares the entries of another section that an entry brings with it. Others can name them, and they are not pruned. */
    public SettingsSection<T> implies(String section, Function<Draft<T>, List<String>> names) {
        implied.put(section, names);
        return this;
    }

    /** Adds a check of each entry that is new or differs. */
    public SettingsSection<T> check(Check<T> check) {
        checks.add(check);
        return this;
    }

    /** Sets the check of each entry that is about to be deleted. */
    public SettingsSection<T> checkRemoval(Check<T> check) {
        removalCheck = check;
        return this;
    }

    public SettingsSection<T> withAccess(Consumer<SettingAccess<T>> declaration) {
        declaration.accept(access);
        return this;
    }

    /** Tells an entry from a later one of the same name, which the file does not manage. */
    public SettingsSection<T> identifiedBy(Function<T, String> id) {
        instance = id;
        return this;
    }

    /** Selects the entries that only {@code --prune-managed} deletes, and {@code --prune} does not. */
    public SettingsSection<T> sparing(Predicate<T> condition) {
        spared = condition;
        return this;
    }

    /** Like {@link #sparing}, for the items of all lists. */
    public SettingsSection<T> sparingItems() {
        sparesItems = true;
        return this;
    }

    public SettingsSection<T> add(String template) {
        return rule(Action.ADD, template);
    }

    public SettingsSection<T> change(String template) {
        return rule(Action.CHANGE, template);
    }

    public SettingsSection<T> put(String template) {
        return rule(Action.PUT, template);
    }

    public SettingsSection<T> addItems(String template) {
        return rule(Action.ADD_ITEMS, template);
    }

    public SettingsSection<T> removeItems(String template) {
        return rule(Action.REMOVE_ITEMS, template);
    }

    /** Lets {@code --prune} delete entries. The command must not delete users' data without {@code --force}, which is never passed. */
    public SettingsSection<T> remove(String template) {
        return rule(Action.REMOVE, template);
    }

    public SettingsSection<T> toggle(String field, String on, String off) {
        return change(on).when(field, true).change(off).when(field, false);
    }

    /** Restricts the latest rule to one value of a field, or of a {@link #fallback} that is no field. */
    public SettingsSection<T> when(String field, Object value) {
        Rule latest = rules.removeLast();
        rules.add(new Rule(latest.action(), latest.template(), Map.of(field, value.toString())));
        return this;
    }

    private SettingsSection<T> rule(Action action, String template) {
        rules.add(new Rule(action, template, Map.of()));
        return this;
    }

    // The methods that export, diff and apply call.

    public String name() {
        return name;
    }

    public Shape shape() {
        return shape;
    }

    public Stage stage() {
        return stage;
    }

    public SettingType keyType() {
        return keyType;
    }

    public List<String> tables() {
        return tables;
    }

    public View<T> read(NodeContext node) {
        return reader.apply(node);
    }

    public Map<String, Field<T>> fields() {
        return Collections.unmodifiableMap(fields);
    }

    public List<Rule> rules() {
        return List.copyOf(rules);
    }

    public boolean has(Action action) {
        return rules.stream().anyMatch(rule -> rule.action() == action);
    }

    public Map<String, Function<Draft<T>, String>> fallbacks() {
        return Collections.unmodifiableMap(fallbacks);
    }

    public Map<String, Function<Draft<T>, List<String>>> implied() {
        return Collections.unmodifiableMap(implied);
    }

    public SettingAccess<T> access() {
        return access;
    }

    public String instanceOf(T stored) {
        return instance.apply(stored);
    }

    public boolean spares(T stored) {
        return spared.test(stored);
    }

    public boolean sparesItems() {
        return sparesItems;
    }

    public Check<T> removalCheck() {
        return removalCheck;
    }

    public List<Check<T>> checks() {
        return List.copyOf(checks);
    }
}
