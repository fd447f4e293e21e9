package org.trestle.feature.upload;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.trestle.admin.alarm.Alarm;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.base.text.Plurals;
import org.trestle.feature.upload.catalog.UploadPolicy;
import org.trestle.feature.upload.catalog.UploadSettingsStore;
import org.trestle.feature.upload.storage.UploadMaintenance;
import org.trestle.runtime.console.ByteSizeFormat;
import org.trestle.runtime.console.DestructiveOperationLock;
import org.trestle.runtime.console.DiagnosticFinding;

/** Reports the problems of file uploads on this node, as alarms and as findings of {@code trestle doctor}. */
public final class UploadDiagnostics implements AlarmTracker.Source {
    public static final String UPLOAD_DISK_FULL = "uploadDiskFull";
    public static final String UPLOAD_QUOTA_FULL = "uploadQuotaFull";
    public static final String UPLOADS_AT_RISK = "uploadCopiesMissing";
    public static final String UPLOADS_LOST = "uploadsLost";
    public static final String S3_UNAVAILABLE = "s3Unavailable";

    private static final int MAX_NAMED_ACCOUNTS = 5;
    private static final Pattern IP_ADDRESS_ORIGIN = Pattern.compile("https://([\\d.]+|\\[.+])(:\\d+)?");

    private final String node;
    private final UploadService uploads;

    /** @param node the name of this node */
    public UploadDiagnostics(String node, UploadService uploads) {
        this.node = node;
        this.uploads = uploads;
    }

    @Override
    public List<Alarm> now() {
        List<Alarm> alarms = new ArrayList<>();
        String bucketFailure = uploads.bucket.failure();
        if (bucketFailure != null) {
            alarms.add(alarm(
                    S3_UNAVAILABLE,
                    "S3 storage is unavailable: " + bucketFailure
                            + "; its files cannot be downloaded, and new files stay on the nodes' disks",
                    "check the S3 server; \"xmpp upload s3 enable\" replaces the URL and the keys"));
        }
        UploadMaintenance.Health health = uploads.maintenance.health();
        if (health.failed() > 0) {
            alarms.add(
                    alarm(
                            UPLOADS_AT_RISK,
                            "cannot restore the copies of " + health.failed() + " uploaded files: " + health.reason(),
                            uploads.contents.lost().awaitsFormerMembers()
                                    ? "the files return with the former members; when their site is back, run \"site rejoin\" on one of them"
                                    : "start the nodes that are down, or free disk space; \"xmpp upload list --lost\" lists the files that cannot be read"));
        }
        long lost = uploads.contents.lost().count();
        // A restore or a rollback writes the records of the files before their content.
        if (lost > 0 && !DestructiveOperationLock.isHeld(uploads.cluster)) {
            alarms.add(
                    alarm(
                            UPLOADS_LOST,
                            Plurals.count(lost, "uploaded file has", "uploaded files have")
                                    + " no intact copy, and backups are incomplete for that reason",
                            "\"xmpp upload list --lost\" lists such files; copy them back from a former node, or remove them with \"xmpp upload del\""));
        }
        if (!health.hasSpace() && uploads.isOffered()) {
            alarms.add(
                    alarm(
                            UPLOAD_DISK_FULL,
                            "uploads are refused, because the disk has reached the reserve for the node's other data",
                            "free disk space, keep files for fewer days with \"xmpp upload limits\", or move them with \"xmpp upload s3 enable\""));
        }
        List<String> refused = uploads.slots.refusedAccounts();
        if (!refused.isEmpty()) {
            alarms.add(quotaAlarm(refused));
        }
        return alarms;
    }

    private Alarm quotaAlarm(List<String> accounts) {
        UploadPolicy policy = uploads.settings.policy();
        String names = String.join(", ", accounts.subList(0, Math.min(accounts.size(), MAX_NAMED_ACCOUNTS)))
                + (accounts.size() > MAX_NAMED_ACCOUNTS
                        ? " and " + (accounts.size() - MAX_NAMED_ACCOUNTS) + " more"
                        : "");
        return new Alarm(
                UPLOAD_QUOTA_FULL,
                node,
                "warning",
                node + ": uploads of " + names + " are refused, because the quota of "
                        + ByteSizeFormat.format(policy.accountBytes()) + " or " + uploads.slots.maxFiles(policy)
                        + " files per account is used up",
                "raise the quota with \"xmpp upload limits --account <size>\", or delete files that \"xmpp upload list "
                        + accounts.getFirst()
                        + "\" shows; the number of files also depends on the heap of the smallest node");
    }

    private Alarm alarm(String type, String description, String remedy) {
        return new Alarm(type, node, "error", node + ": " + description, remedy);
    }

    /** Returns the findings for {@code trestle doctor}. Blocks while it checks the S3 bucket. */
    List<DiagnosticFinding> findings() {
        uploads.bucket.check();
        List<DiagnosticFinding> findings = new ArrayList<>();
        now().forEach(alarm -> findings.add(
                new DiagnosticFinding(DiagnosticFinding.Layer.SERVICE, Set.of(), alarm.description(), alarm.remedy())));
        UploadSettingsStore.Bucket bucket = uploads.settings.bucket();
        if (bucket != null && uploads.bucket.failure() == null) {
            findings.add(DiagnosticFinding.verified(
                    DiagnosticFinding.Layer.SERVICE, Set.of(), node + " can list the bucket " + bucket.location()));
        }
        if (bucket != null && bucket.enabled() && !uploads.contents.ownsBucket()) {
            findings.add(new DiagnosticFinding(
                    DiagnosticFinding.Layer.SERVICE,
                    Set.of(),
                    "expired and deleted files stay in the bucket, because this cluster was restored or has split from the one that enabled it",
                    "if that cluster is gone, repeat \"xmpp upload s3 enable\" here"));
        }
        boolean namesThisNode = uploads.cluster.status().peers().stream()
                .anyMatch(peer -> peer.id().equals(uploads.cluster.self())
                        && String.valueOf(uploads.origin())
                                .matches("https://\\[?"
                                        + Pattern.quote(peer.client().host()) + "]?(:\\d+)?"));
        if (namesThisNode
                && uploads.cluster.status().servers().size() > 1
                && uploads.store.totals().files() > 0) {
            findings.add(new DiagnosticFinding(
                    DiagnosticFinding.Layer.NAMES,
                    Set.of(),
                    "the links to uploaded files name a single node (" + uploads.origin()
                            + "), so they fail while that node is down",
                    "set a name that leads to all nodes with \"xmpp upload url https://<name>:<port>\""));
        }
        if (isAddressRefused()) {
            findings.add(new DiagnosticFinding(
                    DiagnosticFinding.Layer.NAMES,
                    Set.of(),
                    "clients have asked to upload files, but none has arrived; the upload links contain an IP address ("
                            + uploads.origin() + "), which clients refuse unless the certificate names it",
                    "set a name that is in the certificate with \"xmpp upload url https://<name>:<port>\""));
        }
        return findings;
    }

    /**
     * Returns whether clients appear to reject the upload URLs because their host is an IP address. This is assumed if
     * the URLs have such a host, upload slots have been issued, and none of the slots has received a file.
     */
    private boolean isAddressRefused() {
        return IP_ADDRESS_ORIGIN.matcher(String.valueOf(uploads.origin())).matches()
                && uploads.store.totals().files() > 0
                && uploads.store.all().allMatch(upload -> upload.stored() == null);
    }
}
