/** Takes backups on a schedule, keeps the latest ones in a directory or an S3 bucket, and raises an alarm if they stop. */
@NullMarked
package org.trestle.operations.backup.schedule;

import org.jspecify.annotations.NullMarked;
