/** Places the content of uploads on the nodes' disks or in a bucket, reads it from there, and repairs the placement. */
@NullMarked
package org.trestle.feature.upload.storage;

import org.jspecify.annotations.NullMarked;
