package org.trestle.store.sqlite;

/**
 * The amount of data of one owner or of the whole store. A record that is in two archives counts twice.
 *
 * @param archiveBytes the size of the archives, as it counts towards their quota
 * @param keyedBytes the size of the keyed records, as it counts towards their quota
 */
public record StorageUsageTotals(
        long archives, long archiveRecords, long archiveBytes, long keyedRecords, long keyedBytes) {
    public static final StorageUsageTotals NONE = new StorageUsageTotals(0, 0, 0, 0, 0);
}
