package org.trestle.store.replica;

/**
 * What a retention period and an archive quota would delete.
 *
 * @param expiredRecords the records that are older than the retention period; one in two archives counts twice
 * @param bytesAboveQuota the total by which the archives exceed the quota
 */
public record LimitExcess(long expiredRecords, long bytesAboveQuota) {

    public static final LimitExcess NONE = new LimitExcess(0, 0);
}
