package org.trestle.store.replica;

import org.jspecify.annotations.Nullable;
import org.trestle.store.sqlite.SalvageBaseline;
import org.trestle.store.sqlite.StorageUsageTotals;

/**
 * The outcome of accepting a loss.
 *
 * @param kept the records that this node has afterwards
 * @param loss null if it is unknown, because the counters of the old file could not be read
 */
public record SalvageResult(StorageUsageTotals kept, SalvageBaseline.@Nullable Loss loss) {}
