/** Implements XEP-0156: the documents that tell web clients where to connect. */
@NullMarked
package org.trestle.feature.hostmeta;

import org.jspecify.annotations.NullMarked;
