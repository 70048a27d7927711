// The directory in which the command runs. It adds to the file system of the shim what the command needs.

import { Directory, File, OpenFile, PreopenDirectory, wasi } from "./shim/index.js";

export class MemoryDirectory extends PreopenDirectory {
  /** @type {Set<unknown>} */
  inputs = new Set();

  /** @param {Map<string, Uint8Array>} files by their paths */
  constructor(files) {
    super("/", new Map());
    for (const [path, bytes] of files) {
      const parents = [...path.matchAll(/\//g)].map(({ index }) => path.slice(0, index));
      for (const parent of parents) this.path_create_directory(parent);

      // The command reports a file as missing if its path is invalid.
      const file = new File(bytes);
      this.path_link(path, file, false);
      this.inputs.add(file);
    }
  }

  /** There are no links. With any other error, the command could not resolve paths. */
  path_readlink(/** @type {string} */ path) {
    return { ret: this.path_filestat_get(0, path).ret || wasi.ERRNO_INVAL, data: null };
  }

  /** @type {PreopenDirectory["path_open"]} */
  path_open(...parameters) {
    const opened = super.path_open(...parameters);
    if (!(opened.fd_obj instanceof OpenFile)) return opened;
    return { ...opened, fd_obj: Object.assign(new GrowingFile(opened.fd_obj.file), { file_pos: opened.fd_obj.file_pos }) };
  }

  /** Returns the new files by their paths, without hidden ones. */
  written() {
    /** @type {Map<string, Uint8Array>} */
    const written = new Map();
    const add = (/** @type {Directory} */ directory, /** @type {string} */ prefix) => {
      for (const [name, entry] of directory.contents) {
        if (name.startsWith(".") || this.inputs.has(entry)) continue;
        if (entry instanceof Directory) add(entry, `${prefix}${name}/`);
        if (entry instanceof File) written.set(prefix + name, entry.data.slice());
      }
    };
    add(this.dir, "");
    return written;
  }
}

/** A file with spare room. The shim copies all of a file at each write, which takes seconds for the saved runs of a sweep. */
class GrowingFile extends OpenFile {
  /** @param {Uint8Array} bytes */
  fd_write(bytes) {
    const { data } = this.file;
    const end = Number(this.file_pos) + bytes.length;
    if (end > data.buffer.byteLength) {
      this.file.data = new Uint8Array(2 * end);
      this.file.data.set(data);
    }
    this.file.data = new Uint8Array(this.file.data.buffer, 0, Math.max(end, data.length));
    return super.fd_write(bytes);
  }
}
