package org.trestle.feature.upload;

import java.net.URL;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.IdnConverter;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.text.Plurals;
import org.trestle.feature.upload.catalog.UploadNameSanitizer;
import org.trestle.feature.upload.catalog.UploadPolicy;
import org.trestle.feature.upload.catalog.UploadRecord;
import org.trestle.feature.upload.catalog.UploadSettingsStore;
import org.trestle.feature.upload.catalog.UploadStore;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.ByteSizeFormat;
import org.trestle.runtime.console.ChangeScope;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.DataLossGuard;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.console.HealthCheckCategory;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.console.PageOptions;
import org.trestle.runtime.console.ServiceState;
import org.trestle.runtime.console.Subsystem;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.store.replica.StoreLimits;

/** The {@code xmpp upload} commands. This class also starts and stops the upload service with the node. */
public final class UploadCommands implements Subsystem {
    /**
     * The highest file size limit that an operator can set. A file is stored in S3 with a single request, which S3
     * limits to 5 GB.
     */
    static final long MAX_FILE_BYTES = 4L << 30;

    static final long MAX_QUOTA_BYTES = 1L << 50;
    static final int MAX_RETENTION_DAYS = (int) UploadPolicy.UNLIMITED.toDays();

    /** The value of {@code --days} with which files follow the retention of messages. */
    static final String DEFAULT_DAYS = "default";

    private static final Pattern URL = Pattern.compile(
            "https://([a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?|\\[[0-9a-f:.]{2,45}])(:(?<port>[1-9]\\d{0,4}))?");

    private record Status(
            String state,
            @Nullable String url,
            UploadPolicy policy,
            UploadStore.Totals used,
            long onDisks,
            long inS3,
            int underReplicated,
            UploadSettingsStore.@Nullable Bucket bucket,
            @Nullable String bucketFailure) {
        private String describeBucket() {
            if (bucket == null) {
                return "none";
            }
            return bucket.location()
                    + (bucket.enabled() ? "" : " (disabled)")
                    + (bucketFailure == null ? "" : "; unavailable: " + bucketFailure);
        }
    }

    private static final OutputFields<Status> STATUS = OutputFields.of(fields -> fields.with(
                    "state", OutputSchema.TEXT, Status::state)
            .with("url", OutputSchema.TEXT, Status::url)
            .with("maxFileBytes", OutputSchema.NUMBER, status -> status.policy().fileBytes())
            .with(
                    "accountQuotaBytes",
                    OutputSchema.NUMBER,
                    status -> status.policy().accountBytes())
            .with(
                    "totalQuotaBytes",
                    OutputSchema.NUMBER,
                    status -> status.policy().totalBytes())
            .with(
                    "retentionDays",
                    OutputSchema.NUMBER,
                    status -> status.policy().retention().toDays())
            .with(
                    "followsMessages",
                    OutputSchema.FLAG,
                    status -> status.policy().followsMessages())
            .with("usedBytes", OutputSchema.NUMBER, status -> status.used().bytes())
            .with("filesOnDisks", OutputSchema.NUMBER, Status::onDisks)
            .with("filesInS3", OutputSchema.NUMBER, Status::inS3)
            .with("underReplicatedFiles", OutputSchema.NUMBER, Status::underReplicated)
            .optional(
                    "s3Url",
                    OutputSchema.TEXT,
                    status -> status.bucket() == null
                            ? null
                            : status.bucket().location().url())
            .optional(
                    "s3Enabled",
                    OutputSchema.FLAG,
                    status -> status.bucket() == null ? null : status.bucket().enabled())
            .optional("s3Failure", OutputSchema.TEXT, Status::bucketFailure)
            .withText(status -> "Uploads : " + status.state() + "\n"
                    + "URL     : " + Objects.requireNonNullElse(status.url(), "none") + "\n"
                    + "Limits  : " + describe(status.policy()) + "\n"
                    + "Used    : " + ByteSizeFormat.format(status.used().bytes()) + "\n"
                    + "Files   : " + status.onDisks() + " on the nodes' disks, " + status.inS3() + " in S3"
                    + (status.underReplicated() == 0 ? "" : ", " + status.underReplicated() + " with too few copies")
                    + "\n"
                    + "S3      : " + status.describeBucket() + "\n"));

    private record Listed(UploadRecord upload, String url, Instant expires, boolean isKept) {}

    private static final OutputFields<List<Listed>> FILES = OutputFields.lines(
            "files",
            OutputFields.<Listed>of(fields -> fields.with(
                            "id", OutputSchema.TEXT, file -> file.upload().id())
                    .with("account", OutputSchema.TEXT, file -> file.upload().account())
                    .with("name", OutputSchema.TEXT, file -> file.upload().name())
                    .with("bytes", OutputSchema.NUMBER, file -> file.upload().size())
                    .with("expires", OutputSchema.TEXT, Listed::expires)
                    .with("url", OutputSchema.TEXT, Listed::url)),
            file -> file.upload().account() + "  "
                    + ByteSizeFormat.format(file.upload().size()) + (file.isKept() ? "" : "  until " + file.expires())
                    + "  " + file.url(),
            "no uploaded files");

    private final UploadService uploads;
    private final UploadDiagnostics diagnostics;

    public UploadCommands(UploadService uploads, UploadDiagnostics diagnostics) {
        this.uploads = uploads;
        this.diagnostics = diagnostics;
    }

    @Override
    public String name() {
        return "uploads";
    }

    @Override
    public List<ServiceState> services() {
        if (uploads.settings.bucket() == null) {
            return List.of();
        }
        uploads.bucket.check();
        return List.of(new ServiceState("S3", uploads.bucket.failure()));
    }

    static List<CommandDefinition<UploadCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.readOnly(
                        "xmpp upload status",
                        "",
                        "shows the limits of file uploads, and where the files are",
                        STATUS,
                        (commands, request) -> commands.status()),
                CommandDefinition.transaction(
                        "xmpp upload enable",
                        "",
                        "lets users upload files",
                        (commands, request) -> commands.enable(true)),
                CommandDefinition.transaction(
                        "xmpp upload disable",
                        "",
                        "refuses new uploads; stored files stay available",
                        (commands, request) -> commands.enable(false)),
                CommandDefinition.transaction(
                        "xmpp upload url",
                        "<url>",
                        "sets the HTTPS address in the links to new files; none restores the default",
                        UploadCommands::url),
                CommandDefinition.transaction(
                        "xmpp upload limits",
                        "[--file SIZE] [--account SIZE] [--total SIZE] [--days DAYS] [--force]",
                        "sets the largest file, the quotas of one account and of all, and how long files are kept; --days default: as long as messages",
                        UploadCommands::limits),
                CommandDefinition.changing(
                        ChangeScope.Fixed.NOTHING,
                        CommandDefinition.change(
                                "xmpp upload list",
                                "[<jid>|<domain>] [--limit COUNT] [--offset COUNT] [--lost]",
                                "lists the uploaded files with their secret links, largest first; --lost: only those that cannot be read",
                                FILES,
                                UploadCommands::list)),
                CommandDefinition.change(
                        "xmpp upload del",
                        "<link-or-jid> [--force]",
                        "deletes one uploaded file, or with --force all files of an account",
                        UploadCommands::delete));
    }

    private static String describe(UploadPolicy policy) {
        return ByteSizeFormat.format(policy.fileBytes()) + " per file, "
                + ByteSizeFormat.format(policy.accountBytes())
                + " per account, " + ByteSizeFormat.format(policy.totalBytes()) + " in total, kept "
                + describeRetention(policy);
    }

    private static String describeRetention(UploadPolicy policy) {
        long days = policy.retention().toDays();
        String time = policy.expires() ? "for " + Plurals.count(days, "day") : "without a time limit";
        return policy.followsMessages() ? time + " (set by \"xmpp store limits\")" : time;
    }

    private Status status() {
        Map<Boolean, Long> inS3 = uploads.store
                .all()
                .flatMap(upload -> Stream.ofNullable(upload.stored()))
                .collect(Collectors.groupingBy(UploadRecord.Stored::inS3, Collectors.counting()));
        return new Status(
                Objects.requireNonNullElse(uploads.whyNotOffered(), "enabled"),
                uploads.origin(),
                uploads.settings.policy(),
                uploads.store.totals(),
                inS3.getOrDefault(false, 0L),
                inS3.getOrDefault(true, 0L),
                uploads.maintenance.health().underReplicated(),
                uploads.settings.bucket(),
                uploads.bucket.failure());
    }

    private void save(UploadPolicy policy) throws ConsoleException {
        Await.appliedEverywhere(uploads.cluster, uploads.settings.save(policy));
    }

    private Confirmation enable(boolean on) throws ConsoleException {
        save(uploads.settings.policy().withEnabled(on));
        return Confirmation.of("uploads are " + Objects.requireNonNullElse(uploads.whyNotOffered(), "enabled"));
    }

    static String parseUrl(String typed) throws ConsoleException {
        String url = IdnConverter.url(typed.strip()).toLowerCase(Locale.ROOT).replaceFirst("(/upload)?/*$", "");
        Matcher parts = URL.matcher(url);
        if (!parts.matches() || (parts.group("port") != null && Integer.parseInt(parts.group("port")) > 65535)) {
            throw new ConsoleException(
                    "the URL must be an HTTPS address without a path, such as https://files.example.com or https://example.com:8443");
        }
        return url;
    }

    private Confirmation url(ConsoleRequest request) throws ConsoleException {
        save(uploads.settings.policy().withUrl(request.isNone() ? "" : parseUrl(request.argument(0))));
        String origin = uploads.origin();
        return Confirmation.of(
                origin == null
                        ? "uploads are " + uploads.whyNotOffered()
                        : "the links to new files begin with " + origin + UploadNameSanitizer.PATH_PREFIX);
    }

    Confirmation limits(ConsoleRequest request) throws ConsoleException {
        UploadPolicy old = uploads.settings.policy();
        String days = request.option("--days");
        boolean follows = days == null ? old.followsMessages() : days.equals(DEFAULT_DAYS);
        UploadPolicy policy = new UploadPolicy(
                        old.enabled(),
                        old.url(),
                        size(request, "--file", old.fileBytes(), MAX_FILE_BYTES),
                        size(request, "--account", old.accountBytes(), MAX_QUOTA_BYTES),
                        size(request, "--total", old.totalBytes(), MAX_QUOTA_BYTES),
                        days == null || follows
                                ? old.retention()
                                : Duration.ofDays(PageOptions.number("--days", days, 1, MAX_RETENTION_DAYS)),
                        follows)
                .under(StoreLimits.of(uploads.cluster.tables()));
        if (policy.retention().compareTo(old.retention()) < 0) {
            DataLossGuard.check(
                    uploads.cluster, request, () -> uploads.settings.lossUnder(policy, uploads.clock.get()));
        }
        if (!policy.equals(old)) {
            save(policy);
        }
        return Confirmation.of("uploads are limited to " + describe(policy));
    }

    private static long size(ConsoleRequest request, String option, long fallback, long max) throws ConsoleException {
        String text = request.option(option);
        return text == null ? fallback : size(option, text, max);
    }

    static long size(String option, String text, long max) throws ConsoleException {
        long bytes = ByteSizeFormat.parse(option, text);
        if (bytes > max) {
            throw new ConsoleException(option + " must be at most " + ByteSizeFormat.formatExactly(max));
        }
        return bytes;
    }

    private static String account(String text) throws ConsoleException {
        Jid owner = Jid.parse(text.strip());
        if (owner instanceof BareJid
                || (owner != null && owner.resource() == null && owner.domain().contains("."))) {
            return owner.toString();
        }
        throw new ConsoleException(
                "\"" + text + "\" is not the JID of an account, such as alice@example.com, or of a component");
    }

    private List<Listed> list(ConsoleRequest request) throws ConsoleException {
        String account = request.argumentOrNull(0);
        UploadPolicy policy = uploads.settings.policy();
        String origin = Objects.requireNonNullElse(uploads.origin(), "");
        return (account == null ? uploads.store.all() : uploads.store.of(account(account)))
                .filter(upload -> upload.stored() != null)
                .sorted(Comparator.comparingLong(UploadRecord::size).reversed())
                .filter(upload ->
                        !request.has("--lost") || uploads.contents.lost().probe(upload) != null)
                .skip(PageOptions.offset(request))
                .limit(PageOptions.limit(request, 100, 10_000))
                .map(upload -> new Listed(
                        upload,
                        origin + upload.path(),
                        upload.expiry(policy).truncatedTo(ChronoUnit.SECONDS),
                        !policy.expires()))
                .toList();
    }

    private Confirmation delete(ConsoleRequest request) throws ConsoleException {
        String target = request.argument(0).strip();
        Matcher link = Pattern.compile("(?:.*" + UploadNameSanitizer.PATH_PREFIX + ")?([0-9a-f]{32})(/.*)?")
                .matcher(target);
        Await.done(uploads.cluster.tables().barrier(), Await.CHANGE_TIMEOUT);
        List<UploadRecord> found = (link.matches()
                        ? Stream.ofNullable(uploads.store.get(link.group(1)))
                        : uploads.store.of(account(target)))
                .toList();
        if (found.isEmpty()) {
            throw new ConsoleException(
                    ErrorCategory.MISSING, "there is no such file; \"xmpp upload list\" shows the uploaded files");
        }
        if (!link.matches()) {
            DataLossGuard.confirm(request, UploadStore.lossOf(found.stream()));
        }
        Await.appliedEverywhere(uploads.cluster, uploads.store.delete(found));
        return Confirmation.of("deleted " + Plurals.count(found.size(), "file") + " of "
                + found.get(0).account());
    }

    @Override
    public List<DiagnosticFinding> findings() {
        return diagnostics.findings();
    }

    @Override
    public Set<HealthCheckCategory> diagnosedFunctions() {
        return Set.of();
    }

    @Override
    public void start() {
        uploads.maintenance.start();
    }

    @Override
    public void close() {
        uploads.close();
    }
}
