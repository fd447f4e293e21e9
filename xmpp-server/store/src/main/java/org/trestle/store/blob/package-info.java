/**
 * Storage for immutable files (blobs), on a local disk or in an S3 bucket. All methods block, so they must not be
 * called on an event loop.
 */
@NullMarked
package org.trestle.store.blob;

import org.jspecify.annotations.NullMarked;
