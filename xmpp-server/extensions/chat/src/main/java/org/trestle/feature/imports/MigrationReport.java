package org.trestle.feature.imports;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.trestle.base.text.Plurals;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.shell.ConsoleException;

/** Counts the records of an import or export, shows its progress, and reports what it skips. Thread-safe. */
public final class MigrationReport {
    /**
     * The maximum number of skipped records that the command's result lists. All skipped records are printed to
     * standard error.
     */
    static final int MAX_LISTED = 100;

    public static final OutputFields<MigrationReport> FIELDS = OutputFields.of(MigrationReport::fields);

    private static final Duration PROGRESS_INTERVAL = Duration.ofSeconds(5);
    private static final int MAX_LINE_CHARS = 500;
    private static final int MAX_PENDING_FIELDS = 1000;
    private static final Pattern CONTROL = Pattern.compile("[\\p{Cc}\\p{Cf}]");

    private final ConsoleRequest request;
    private final Map<MigratedRecordType, Long> counts = new ConcurrentHashMap<>();
    private final AtomicLong existing = new AtomicLong();
    private final AtomicLong skipped = new AtomicLong();
    private final List<String> listed = new CopyOnWriteArrayList<>();

    /** The lines that {@link #progress} has yet to print. Only the command's own thread may use its terminal. */
    private final Queue<String> unprinted = new ConcurrentLinkedQueue<>();

    /** The fields that were not imported, by their description. Only the command's own thread uses this map. */
    private final Map<String, SkippedField> skippedFields = new LinkedHashMap<>();

    /** The names of what is left out on purpose, by kind. Only the command's own thread uses this map. */
    private final Map<String, Set<String>> leftOut = new TreeMap<>();

    private record SkippedField(String firstPosition, AtomicLong records) {}

    private volatile String summary = "";
    private long lastProgressNanos = System.nanoTime();

    public MigrationReport(ConsoleRequest request) {
        this.request = request;
    }

    private static OutputFields<MigrationReport> fields(OutputFields<MigrationReport> empty) {
        OutputFields<MigrationReport> fields =
                empty.with("Result", "result", OutputSchema.TEXT, report -> report.summary);
        for (MigratedRecordType kind : MigratedRecordType.values()) {
            fields = fields.with(kind.label(), kind.jsonName(), OutputSchema.NUMBER, report -> report.count(kind));
        }
        return fields.with("Already present", "already_present", OutputSchema.NUMBER, report -> report.existing.get())
                .with("Skipped", "skipped", OutputSchema.NUMBER, report -> report.skipped.get())
                .with("skipped_records", OutputSchema.list(OutputSchema.TEXT), report -> List.copyOf(report.listed))
                .optional(
                        "Left out", "left_out", OutputSchema.column(OutputSchema.TEXT), MigrationReport::leftOutLines);
    }

    public void add(MigratedRecordType kind, int records) {
        counts.merge(kind, (long) records, Long::sum);
    }

    long count(MigratedRecordType kind) {
        return counts.getOrDefault(kind, 0L);
    }

    /** Counts a record that is left unchanged, because it exists or an earlier import has written it. */
    public void alreadyPresent() {
        existing.incrementAndGet();
    }

    public void skipped(String what, String reason) {
        String line = printable(what) + ": " + printable(reason);
        if (skipped.incrementAndGet() <= MAX_LISTED) {
            listed.add(line);
        }
        unprinted.add("skipped " + line);
    }

    /** Counts a field that is not imported. The report has one line for all records of a kind that have this field. */
    public void skippedField(String kind, String field, Supplier<String> position) {
        if (skippedFields.size() == MAX_PENDING_FIELDS) {
            reportSkippedFields();
        }
        skippedFields
                .computeIfAbsent(
                        "the field " + printable(field) + " in " + printable(kind),
                        first -> new SkippedField(printable(position.get()), new AtomicLong()))
                .records()
                .incrementAndGet();
    }

    private void reportSkippedFields() {
        skippedFields.forEach((what, field) -> skipped(
                what + (field.records().get() == 1 ? " (" : " (" + field.records() + " times, first in ")
                        + field.firstPosition() + ")",
                "it or its value is unknown here, or has no equivalent"));
        skippedFields.clear();
    }

    public void leftOut(String kind, String name) {
        leftOut.computeIfAbsent(kind, first -> new TreeSet<>()).add(name);
    }

    private @Nullable List<String> leftOutLines() {
        return leftOut.isEmpty()
                ? null
                : leftOut.entrySet().stream()
                        .map(each -> each.getKey() + ": " + String.join(", ", each.getValue()))
                        .toList();
    }

    public static String printable(String text) {
        String shortened = text.length() > MAX_LINE_CHARS ? text.substring(0, MAX_LINE_CHARS) + "…" : text;
        return CONTROL.matcher(shortened).replaceAll("?");
    }

    /** Prints the skipped records, and the counts every few seconds. Runs on the command's thread. */
    public void progress() throws ConsoleException {
        for (String line = unprinted.poll(); line != null; line = unprinted.poll()) {
            print(line);
        }
        if (System.nanoTime() - lastProgressNanos >= PROGRESS_INTERVAL.toNanos()) {
            lastProgressNanos = System.nanoTime();
            print(count(MigratedRecordType.ACCOUNTS) + " accounts, " + count(MigratedRecordType.CONTACTS)
                    + " contacts, "
                    + count(MigratedRecordType.PEP_ITEMS) + " PEP items and "
                    + (count(MigratedRecordType.ARCHIVED_MESSAGES) + count(MigratedRecordType.ROOM_MESSAGES))
                    + " messages so far");
        }
    }

    private void print(String line) throws ConsoleException {
        if (!request.progress(line)) {
            throw new ConsoleException("the operator has disconnected");
        }
    }

    public MigrationReport finish(String result) throws ConsoleException {
        reportSkippedFields();
        progress();
        summary = skipped.get() == 0
                ? result
                : result + "; " + Plurals.count(skipped.get(), "record is", "records are") + " listed above as skipped";
        return this;
    }
}
