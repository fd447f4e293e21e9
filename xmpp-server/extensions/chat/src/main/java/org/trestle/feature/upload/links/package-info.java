/** Tracks which stored messages and items link which uploaded files, and deletes a file with the last of them. */
@NullMarked
package org.trestle.feature.upload.links;

import org.jspecify.annotations.NullMarked;
