/** The replicated metadata of uploads: slots, stored files and their locations, quotas and settings. */
@NullMarked
package org.trestle.feature.upload.catalog;

import org.jspecify.annotations.NullMarked;
