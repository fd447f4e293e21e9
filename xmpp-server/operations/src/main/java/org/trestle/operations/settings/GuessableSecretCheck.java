package org.trestle.operations.settings;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.alarm.Alarm;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.admin.alarm.BackgroundAlarmSource;
import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.NodeContext;
import org.trestle.admin.capability.SettingType;
import org.trestle.admin.capability.SettingType.Trait;
import org.trestle.admin.capability.SettingsSection;
import org.trestle.admin.capability.SettingsSection.Field;
import org.trestle.admin.capability.SettingsSection.View;
import org.trestle.auth.accounts.SecretStrength;
import org.trestle.base.budget.BoundedExecutors;
import org.trestle.base.crypto.Digests;
import org.trestle.base.text.NameLists;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.console.DiagnosticFinding.Layer;
import org.trestle.runtime.console.HealthCheckCategory;
import org.trestle.runtime.console.Subsystem;
import org.trestle.runtime.shell.ConsoleException;

/**
 * Lets the doctor name the stored secrets that are placeholders or weak, whichever command has set them, and raises an alarm for
 * the placeholders. It never says what such a secret is. A hashed password can only be compared with a few guesses, so the
 * results of those are cached. Thread-safe.
 */
final class GuessableSecretCheck implements Subsystem {
    static final String SECRET_GUESSABLE = "secretGuessable";

    private static final int MAX_NAMES_SHOWN = 20;
    private static final int MAX_CACHED = 10_000;
    private static final Duration MAX_GUESSING_TIME = Duration.ofSeconds(2);
    private static final Duration ALARM_INTERVAL = Duration.ofSeconds(30);

    /** A file that is this long holds a key, whose text begins with a header by design. */
    private static final int MIN_KEY_FILE_CHARS = 100;

    private enum Verdict {
        PLACEHOLDER,
        WEAK,
        UNCHECKED,
        NOT_GUESSED
    }

    private final NodeContext node;
    private final List<Capability<?>> capabilities;
    private final BackgroundAlarmSource alarmSource;

    /** The keys are hashes of the secrets' versions. */
    private final Map<String, Verdict> cache = new ConcurrentHashMap<>();

    GuessableSecretCheck(NodeContext node, List<Capability<?>> capabilities) {
        this.node = node;
        this.capabilities = capabilities;
        this.alarmSource = new BackgroundAlarmSource(
                List.of(),
                this::alarms,
                ALARM_INTERVAL,
                BoundedExecutors.create("stored-secrets", 1, 1),
                node.timers()::nanos);
    }

    @Override
    public String name() {
        return "stored secrets";
    }

    @Override
    public Set<HealthCheckCategory> diagnosedFunctions() {
        return Set.of();
    }

    @Override
    public List<DiagnosticFinding> findings() throws ConsoleException {
        Map<Verdict, List<String>> found = verdicts(MAX_GUESSING_TIME);
        alarmSource.expire();
        return found.entrySet().stream()
                .flatMap(each -> Stream.ofNullable(finding(each.getKey(), each.getValue())))
                .toList();
    }

    AlarmTracker.Source alarmSource() {
        return alarmSource;
    }

    /** Guessing is too expensive for the background, so a hashed password counts only after the doctor has tested it. */
    private List<Alarm> alarms() {
        List<String> settings;
        try {
            settings = verdicts(Duration.ZERO).get(Verdict.PLACEHOLDER);
        } catch (ConsoleException unexpected) {
            throw new IllegalStateException("only a guess can be refused", unexpected);
        }
        return Stream.ofNullable(settings == null ? null : finding(Verdict.PLACEHOLDER, settings))
                .map(found -> new Alarm(SECRET_GUESSABLE, "", "error", found.description(), found.remedy()))
                .toList();
    }

    private Map<Verdict, List<String>> verdicts(Duration guessingTime) throws ConsoleException {
        long deadline = System.nanoTime() + guessingTime.toNanos();
        Map<Verdict, List<String>> found = new TreeMap<>();
        for (SettingsSection<?> section : Capability.settingsOf(capabilities)) {
            check(section, deadline, found);
        }
        return found;
    }

    private <T> void check(SettingsSection<T> section, long deadline, Map<Verdict, List<String>> found)
            throws ConsoleException {
        for (Field<T> field : section.fields().values()) {
            if (!field.type().is(Trait.CREDENTIAL)) {
                continue;
            }
            View<T> view = section.read(node);
            for (String name : new TreeSet<>(view.names().get())) {
                T stored = view.finder().of(name);
                String version = stored == null ? "" : section.access().versionOf(field, stored);
                if (stored != null && !version.isEmpty()) {
                    Verdict verdict = section.access().isReadable(field.name())
                            ? judge(field.type(), name, version)
                            : guess(field, name, stored, version, deadline);
                    found.computeIfAbsent(verdict, first -> new ArrayList<>())
                            .add(SettingsFileWriter.path(section, name, field.name()));
                }
            }
        }
    }

    private static Verdict judge(SettingType type, String name, String secret) {
        // A key file may contain public keys, or the URL of their server.
        boolean isPublicKey =
                type.is(Trait.CONTENT) && (secret.length() >= MIN_KEY_FILE_CHARS || secret.matches("(?i)https?://.*"));
        if (isPublicKey || type.is(Trait.URL)) {
            return Verdict.NOT_GUESSED;
        }
        return switch (type.is(Trait.PIN) ? SecretStrength.ofPin(name, secret) : SecretStrength.of(name, secret)) {
            case PLACEHOLDER -> Verdict.PLACEHOLDER;
            case WEAK -> Verdict.WEAK;
            case ACCEPTABLE -> Verdict.NOT_GUESSED;
        };
    }

    private <T> Verdict guess(Field<T> field, String name, T stored, String version, long deadline)
            throws ConsoleException {
        String key = Digests.sha256Hex(version);
        Verdict known = cache.get(key);
        if (known != null || System.nanoTime() - deadline >= 0) {
            return Objects.requireNonNullElse(known, Verdict.UNCHECKED);
        }
        Verdict verdict = Verdict.NOT_GUESSED;
        for (String guess : SecretStrength.guesses(name)) {
            if (Objects.requireNonNull(field.matcher()).matches(stored, guess)) {
                verdict = judge(field.type(), name, guess);
                break;
            }
        }
        if (cache.size() >= MAX_CACHED) {
            cache.clear();
        }
        cache.put(key, verdict);
        return verdict;
    }

    private static @Nullable DiagnosticFinding finding(Verdict verdict, List<String> settings) {
        String names = NameLists.abbreviate(settings, MAX_NAMES_SHOWN);
        return switch (verdict) {
            case PLACEHOLDER ->
                new DiagnosticFinding(
                        Layer.LOGIN,
                        Set.of(),
                        "these secrets are a header, a template or other output of a tool, so anybody can guess them: "
                                + names,
                        "correct their files and set them again now, for example with \"settings apply <file>\"; then check who has used them");
            case WEAK ->
                new DiagnosticFinding(
                        Layer.STRENGTH,
                        Set.of(),
                        "these secrets are weak: " + names,
                        "they keep working, but replace them with random ones; \"xmpp cluster secrets list\" names the commands");
            case UNCHECKED ->
                DiagnosticFinding.notVerified(
                        Layer.STRENGTH,
                        Set.of(),
                        "there was no time to test these passwords: " + names,
                        "run \"xmpp doctor\" again on this node, which continues with them");
            case NOT_GUESSED -> null;
        };
    }
}
