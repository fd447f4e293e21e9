package org.trestle.feature.upload.catalog;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.LoginCredential;
import org.trestle.base.budget.BoundedMap;
import org.trestle.base.budget.ConcurrencyLimiter;
import org.trestle.base.budget.LimitedResource;
import org.trestle.base.budget.Priority;
import org.trestle.base.budget.ResourceBudget;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.StateBudgets;
import org.trestle.cluster.api.Tables;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaErrorException;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.xmpp.feature.AccountTaskQueue;
import org.trestle.xmpp.session.Sessions;

/**
 * Issues upload slots (XEP-0363) within the quotas. Each slot is committed to a replicated table, so any node can
 * accept the upload. A slot counts against the quotas until it is used or expires. Thread-safe.
 */
public final class SlotIssuer {
    public static final LimitedResource UPLOAD_STORAGE = LimitedResource.bytes(
                    "upload-storage",
                    "uploaded files",
                    "raise the total quota or keep files for fewer days with \"xmpp upload limits\"")
            .setBy("\"xmpp upload limits\"");

    /** How long a slot is valid. An upload in progress extends it. */
    public static final Duration SLOT_LIFETIME = Duration.ofMinutes(10);

    /** The number of files that an account may have, however small its quota and the replicated state are. */
    private static final int MIN_FILES_PER_ACCOUNT = 2000;

    /** The bytes of an account's quota that allow one file. Ordinary files are larger, so they reach the size limit first. */
    private static final int QUOTA_BYTES_PER_FILE = 16 << 10;

    /** The bytes of the state for account data that allow an account one file. One account can thus fill about an eighth. */
    private static final int STATE_BYTES_PER_FILE = 4 << 10;

    /** How long an account's refusal is reported, unless the account has room again. */
    private static final Duration REFUSAL_LIFETIME = Duration.ofDays(1);

    private static final int MAX_REFUSED_ACCOUNTS = 100;

    static final int MAX_PENDING_REQUESTS_PER_ACCOUNT = 64;

    private record Refusal(long fileBytes, Instant time) {}

    /** The latest refusal of each account that this node has refused for its own quota. Guarded by itself. */
    private final Map<String, Refusal> refused = BoundedMap.lru(MAX_REFUSED_ACCOUNTS);

    private final Tables tables;
    private final UploadStore store;
    private final UploadSettingsStore settings;
    private final Supplier<Instant> clock;
    private final Counter refusals;
    private final SecureRandom random = new SecureRandom();
    private final AccountTaskQueue queue = new AccountTaskQueue();
    private final ConcurrencyLimiter pending = new ConcurrencyLimiter(MAX_PENDING_REQUESTS_PER_ACCOUNT);

    public SlotIssuer(
            Tables tables,
            UploadStore store,
            UploadSettingsStore settings,
            Supplier<Instant> clock,
            MeterRegistry registry) {
        this.tables = tables;
        this.store = store;
        this.settings = settings;
        this.clock = clock;
        this.refusals = ResourceBudget.observe(
                UPLOAD_STORAGE,
                () -> store.totals().bytes(),
                () -> settings.policy().totalBytes(),
                registry);
    }

    /**
     * Issues an upload slot. The stage completes when every reachable node has applied it, and fails with
     * {@link StanzaErrorException} if a quota is reached.
     */
    public CompletionStage<UploadRecord> issue(
            Jid account, LoginCredential credential, String filename, long size, @Nullable String contentType) {
        String name = UploadNameSanitizer.fileName(filename);
        String type = UploadNameSanitizer.contentType(contentType);
        if (!pending.tryAcquire(account.toString())) {
            return CompletableFuture.failedFuture(
                    refusal("too many slot requests are in progress; retry in a moment", null));
        }
        // A request that has waited for its turn must not leave a slot behind the cleanup of a deleted account.
        boolean hadAccount = exists(account);
        CompletionStage<UploadRecord> slot = queue.submit(
                account,
                () -> hadAccount && !exists(account)
                        ? CompletableFuture.failedFuture(refusal("the account has been deleted", null))
                        : reserve(account.toString(), credential, name, size, type));
        return slot.whenComplete((issued, failure) -> pending.release(account.toString()))
                .thenCompose(issued -> tables.awaitAppliedEverywhere().thenApply(everywhere -> issued));
    }

    private boolean exists(Jid account) {
        return tables.get(Sessions.ACCOUNTS, account.toString()) != null;
    }

    private CompletionStage<UploadRecord> reserve(
            String account, LoginCredential credential, String name, long size, String type) {
        StanzaErrorException refusal = checkQuotas(account, 1, size);
        // Check for space in the replicated state. Upload records have a lower priority than other account data, so
        // that they cannot crowd out rosters.
        if (refusal == null && !tables.admits(StateBudgets.STATE_ACCOUNT_DATA, Priority.ANONYMOUS)) {
            refusal = refusal("the server cannot keep track of more files; ask its administrator", null);
        }
        if (refusal != null) {
            return CompletableFuture.failedFuture(refusal);
        }
        Instant now = clock.get();
        UploadRecord slot = new UploadRecord(
                account,
                randomHex(),
                name,
                type,
                size,
                now,
                new UploadRecord.Reserved(randomHex(), now.plus(SLOT_LIFETIME), credential),
                Change.ABSENT);
        return store.save(slot).thenCompose(saved -> {
            // Check the quotas again after the commit, because other nodes may have issued slots concurrently. The
            // totals now include every slot that precedes this one in the Raft log.
            StanzaErrorException exceeded = checkQuotas(account, 0, 0);
            return exceeded == null
                    ? CompletableFuture.completedFuture(slot)
                    : store.delete(List.of(slot)).thenCompose(deleted -> CompletableFuture.failedFuture(exceeded));
        });
    }

    /** Returns how many files an account may have. Each has a row in the replicated state, so small files need this limit. */
    public long maxFiles(UploadPolicy policy) {
        long stateBytes = tables.use(StateBudgets.STATE_ACCOUNT_DATA).limit();
        long byState = stateBytes == 0 ? Long.MAX_VALUE : stateBytes / STATE_BYTES_PER_FILE;
        return Math.max(MIN_FILES_PER_ACCOUNT, Math.min(policy.accountBytes() / QUOTA_BYTES_PER_FILE, byState));
    }

    /** Returns, in alphabetical order, the accounts that this node has lately refused for their own quota, and would refuse again. */
    public List<String> refusedAccounts() {
        UploadPolicy policy = settings.policy();
        Instant oldest = clock.get().minus(REFUSAL_LIFETIME);
        synchronized (refused) {
            refused.entrySet()
                    .removeIf(each -> each.getValue().time().isBefore(oldest)
                            || !exceedsOwnQuota(
                                    each.getKey(), 1, each.getValue().fileBytes(), policy));
            return refused.keySet().stream().sorted().toList();
        }
    }

    private boolean exceedsOwnQuota(String account, int moreFiles, long moreBytes, UploadPolicy policy) {
        UploadStore.Totals own = store.totals(account);
        return own.bytes() + moreBytes > policy.accountBytes() || own.files() + moreFiles > maxFiles(policy);
    }

    private @Nullable StanzaErrorException checkQuotas(String account, int moreFiles, long moreBytes) {
        UploadPolicy policy = settings.policy();
        if (exceedsOwnQuota(account, moreFiles, moreBytes, policy)) {
            synchronized (refused) {
                refused.put(account, new Refusal(moreBytes, clock.get()));
            }
            UploadStore.Totals own = store.totals(account);
            // Sorting more files would delay the event loop.
            boolean namesTime = policy.expires() && own.files() <= MIN_FILES_PER_ACCOUNT;
            return refusal(
                    "your upload quota of " + policy.accountBytes() + " bytes or " + maxFiles(policy)
                            + " files is used up; delete some with the server's command \"Delete My Files\", or "
                            + (policy.expires() ? "wait until they expire" : "ask its administrator"),
                    namesTime ? whenFreed(account, own.bytes() + moreBytes - policy.accountBytes(), policy) : null);
        }
        if (store.totals().bytes() + moreBytes > policy.totalBytes()) {
            refusals.increment();
            return refusal("the server's storage for uploads is full; ask its administrator", null);
        }
        return null;
    }

    /**
     * Returns the earliest time at which expiring files of the account will have freed {@code bytes} bytes and at least
     * one file, or null if they never will.
     */
    private @Nullable Instant whenFreed(String account, long bytes, UploadPolicy policy) {
        long freed = 0;
        for (UploadRecord upload : store.of(account)
                .filter(each -> each.usage().isOwned())
                .sorted(Comparator.comparing(each -> each.expiry(policy)))
                .toList()) {
            freed += upload.size();
            if (freed >= bytes) {
                return upload.expiry(policy);
            }
        }
        return null;
    }

    /** Returns a temporary error, with the time at which a retry can succeed if that is known (XEP-0363 5). */
    private static StanzaErrorException refusal(String text, @Nullable Instant retry) {
        Element stamp = retry == null
                ? null
                : Element.of("retry", Namespaces.HTTP_UPLOAD)
                        .attribute(
                                "stamp", retry.truncatedTo(ChronoUnit.SECONDS).toString())
                        .build();
        return new StanzaErrorException(
                new StanzaError(StanzaError.Type.WAIT, StanzaError.Condition.RESOURCE_CONSTRAINT, text, stamp));
    }

    private String randomHex() {
        byte[] bytes = new byte[UploadRecord.RANDOM_BYTES];
        random.nextBytes(bytes);
        return HexFormat.of().formatHex(bytes);
    }
}
