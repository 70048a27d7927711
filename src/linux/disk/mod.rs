//! The disk of a node. The guide's page `crashes` states the model.
//!
//! Programs work on real files in a tmpfs, the *volume*. The disk logs how to undo each change until a sync covers it. Between two boots,
//! the volume is read into an [`Image`], a crash undoes some of the logged changes there, and the image is written to a new volume.

mod changes;
mod content;
mod edit;
mod export;
mod image;
mod journal;
mod losses;
mod mounts;
mod names;
mod overlay;
mod shared;
mod write_back;

pub(crate) use changes::Seq;
pub(crate) use content::Content;
pub(crate) use image::{Image, Kind, Original, Ownership, normalized};
pub(crate) use mounts::{FileSystem, MountPoint, Mounts};
pub(crate) use names::{Entry, NameChange};
pub use shared::SharedDisks;
pub(crate) use shared::{SHARED, Sharing};
use std::collections::BTreeMap;

use crate::errno::Result;
use crate::random::Random;
use crate::sys::fs::{path_of, stat, statfs};
use changes::{Change, Changes};
use journal::Journal;
use losses::Losses;
use netsplit::process::sorted::{LargeMap, Map};
use std::cmp::{Ordering, Reverse};
use std::fs::{self, File, Permissions};
use std::io;
use std::ops::Range;
use std::os::unix::fs::{FileExt, MetadataExt, PermissionsExt};
use std::path::{Path, PathBuf};
use write_back::WriteBack;

/// An inode number that programs see. A node's own files keep theirs across boots.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Ino(pub(crate) u64);

impl Ino {
    /// Returns this number, and advances to the next one.
    fn take(&mut self) -> Ino {
        std::mem::replace(self, Ino(self.0 + 1))
    }
}

/// The times of a file, in nanoseconds since 1970.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Times {
    pub(crate) accessed: i128,
    pub(crate) modified: i128,
    pub(crate) changed: i128,
}

impl Times {
    pub(crate) fn at(time: u64) -> Times {
        Times { accessed: time.into(), modified: time.into(), changed: time.into() }
    }
}

/// The state of an inode that the volume does not have.
#[derive(Default)]
struct Tracked {
    times: Times,
    changes: Changes,
    /// The content when it was last compared, if the file has been mapped for writing. Stores to memory cannot be logged.
    shadow: Option<Content>,
    /// The volume has a link to it that programs do not know.
    is_kept: bool,
    /// It is in a tmpfs, which has neither syncs nor faults.
    is_memory: bool,
    /// The number of syncs that have failed, and of those that some program has learnt of.
    failed_syncs: u64,
    reported_syncs: u64,
}

/// The changes that one sync makes durable.
#[derive(Clone, Debug)]
pub(crate) struct Sync {
    /// `None` for all files.
    pub(crate) ino: Option<Ino>,
    range: Range<u64>,
    last_change: Seq,
    last_name: Seq,
}

/// A change of size that is not logged yet.
pub(crate) struct Resize {
    ino: Ino,
    to: u64,
    change: Option<Change>,
}

/// The state of a disk between two boots.
pub(crate) struct Stored {
    pub(crate) image: Image,
    /// After a crash, the changes that it has discarded.
    pub(crate) losses: Vec<String>,
    /// After a kill, the changes that are still unsynced.
    unsynced: (BTreeMap<Ino, Tracked>, Journal, Seq, WriteBack),
}

impl From<Image> for Stored {
    fn from(image: Image) -> Stored {
        Stored { image, losses: Vec::new(), unsynced: Default::default() }
    }
}

pub(crate) struct Disk {
    volume: File,
    device: u64,
    /// By real device and inode. Files outside of the volume are numbered in the order in which programs see them.
    numbers: LargeMap<(u64, u64), Ino>,
    next: Ino,
    inodes: BTreeMap<Ino, Tracked>,
    /// A handle for each file that has a shadow.
    mapped: Map<Ino, File>,
    journal: Journal,
    seq: Seq,
    write_back: WriteBack,
    /// The bytes that were written since the usage was last checked.
    unchecked: u64,
    overlay: image::Overlay,
    pub(crate) mounts: Mounts,
    pub(crate) sharing: Sharing,
}

/// The directory of the volume for deleted files that a crash can bring back.
const KEPT: &str = "kept";
/// The file of the volume that holds the clock page.
const CLOCK: &str = "clock";
const MEMORY: &str = "/dev/shm";

impl Disk {
    /// Fills an empty volume.
    pub(crate) fn new(
        volume: File,
        Stored { image, unsynced, .. }: Stored,
        mounts: Mounts,
    ) -> io::Result<Disk> {
        let (mut inodes, journal, seq, write_back) = unsynced;
        let (mut created, mut numbers) = (LargeMap::new(), LargeMap::new());
        image.write(image::TOP, &path_of(&volume).join("."), &mut created)?;
        let root = path_of(&volume).join(image::root());
        let mut created = Vec::from_iter(created);
        // A directory gets its permissions last, since they may lock the simulator out.
        created.sort_by_key(|(_, path)| Reverse(path.as_os_str().len()));
        for (ino, path) in created {
            let (metadata, inode) = (path.symlink_metadata()?, &image.inodes[&ino]);
            numbers.insert((metadata.dev(), metadata.ino()), ino);
            inodes.entry(ino).or_insert_with(|| Tracked::new(inode.times)).is_memory =
                path.strip_prefix(&root).is_ok_and(|path| mounts.is_memory(&Path::new("/").join(path)));
            if !metadata.is_symlink() {
                fs::set_permissions(path, Permissions::from_mode(inode.permissions))?;
            }
        }
        fs::create_dir_all(path_of(&volume).join(KEPT))?;
        let device = volume.metadata()?.dev();
        Ok(Disk {
            volume,
            device,
            numbers,
            next: image.next,
            inodes,
            mapped: Map::new(),
            journal,
            seq,
            write_back,
            unchecked: 0,
            overlay: image.overlay,
            mounts,
            sharing: Sharing::default(),
        })
    }

    /// Reads the volume after its programs have ended. With `crash`, the power has failed.
    pub(crate) fn store(&mut self, crash: Option<&mut Random>) -> io::Result<Stored> {
        let mut image = Image { inodes: LargeMap::new(), next: self.next, overlay: self.overlay.clone() };
        image.overlay.filled.clear();
        let top = path_of(&self.volume).join(".");
        image.read(&top, &top.metadata()?, &mut |metadata| {
            let ino = self.number(metadata.dev(), metadata.ino());
            (ino, self.tracked(ino).times)
        })?;
        image.next = self.next;
        image.entries(image::TOP).expect("it is a directory").remove(std::ffi::OsStr::new(CLOCK));
        let (mut inodes, journal) = (std::mem::take(&mut self.inodes), std::mem::take(&mut self.journal));
        inodes.retain(|ino, _| image.inodes.contains_key(ino));
        for (ino, tracked) in &mut inodes {
            if let (Some(_), Kind::File(content)) = (&tracked.shadow, &image.inodes[ino].kind) {
                tracked.compare(content, content.clone(), 0..u64::MAX, self.seq + 1);
                tracked.shadow = None;
            }
        }
        let Some(random) = crash else {
            let unsynced = (inodes, journal, self.seq + 1, std::mem::take(&mut self.write_back));
            return Ok(Stored { image, losses: Vec::new(), unsynced });
        };
        let mut losses = Losses::before(&image);
        // These numbers are apart, so that the other choices of a seed do not depend on them.
        let mut of_sizes = Random::new(!random.state());
        let committed = self.write_back.sample_commit(&mut of_sizes);
        journal.crash(&mut image, random);
        for (ino, tracked) in inodes.into_iter().filter(|(_, tracked)| !tracked.changes.is_empty()) {
            if let Some(Kind::File(content)) = image.inodes.get_mut(&ino).map(|inode| &mut inode.kind) {
                let before = content.clone();
                let keeps_size = of_sizes.below(2) == 0;
                tracked.changes.crash(content, keeps_size.then_some(committed), random);
                losses.compare(ino, &before, content);
            }
        }

        image.entries(image::TOP).expect("it is a directory").remove(std::ffi::OsStr::new(KEPT));
        if let Some(entries) = image.find(Path::new(MEMORY)).and_then(|memory| image.entries(memory)) {
            entries.clear();
        }
        Ok(Stored { losses: losses.describe(&image, &self.mounts), ..image.into() })
    }

    /// Creates the file of the clock page, where programs cannot reach it.
    pub(crate) fn create_clock(&self) -> io::Result<File> {
        let file = File::create_new(path_of(&self.volume).join(CLOCK))?;
        file.set_permissions(Permissions::from_mode(0o600))?;
        Ok(file)
    }

    /// Calls `work` with a path at which the node finds the clock's file meanwhile. A program that could open it could truncate it,
    /// which would kill the simulator.
    pub(crate) fn with_clock<T>(&self, work: impl FnOnce(&str) -> T) -> io::Result<T> {
        // The root may be read-only.
        let free = (0..).map(|number| format!("/dev/.clock-{number}"));
        let mut free = free.filter(|name| self.real_path(Path::new(name)).symlink_metadata().is_err());
        let name = free.next().expect("there are endless names");
        let link = self.real_path(Path::new(&name));
        let directory = self.real_path(Path::new("/dev"));
        let permissions = directory.metadata()?.permissions();
        fs::set_permissions(&directory, Permissions::from_mode(0o755))?;
        fs::hard_link(path_of(&self.volume).join(CLOCK), &link)?;
        let result = work(&name);
        fs::remove_file(link)?;
        fs::set_permissions(&directory, permissions).map(|()| result)
    }

    /// Returns the path for the simulator of a canonical path in the node.
    fn real_path(&self, path: &Path) -> PathBuf {
        let own = || path_of(&self.volume).join(image::root()).join(path.strip_prefix("/").unwrap_or(path));
        self.sharing.real_path(path, &self.mounts).unwrap_or_else(own)
    }

    pub(crate) fn is_over_limit(&mut self) -> bool {
        if self.unchecked < 16 << 20 {
            return false;
        }
        self.unchecked = 0;
        let mut volumes = self.sharing.disks().chain([&*self]).flat_map(|disk| statfs(&disk.volume));
        volumes.any(|volume| (volume.f_blocks - volume.f_bfree) * volume.f_bsize as u64 > crate::limits::DISK)
    }

    /// Returns whether a file is on the node's own disk, or on a shared volume.
    pub(crate) fn holds(&self, stat: &libc::stat) -> bool {
        stat.st_dev == self.device || self.is_shared(stat)
    }

    pub(crate) fn number(&mut self, device: u64, real: u64) -> Ino {
        if let Some(shared) = self.sharing.on_device(device) {
            return shared.number(device, real);
        }
        *self.numbers.entry((device, real)).or_insert_with(|| self.next.take())
    }

    pub(crate) fn ino(&mut self, stat: &libc::stat) -> Ino {
        self.number(stat.st_dev, stat.st_ino)
    }

    fn tracked(&mut self, ino: Ino) -> &mut Tracked {
        self.home_of(ino).inodes.entry(ino).or_insert_with(|| Tracked::new(Times::at(crate::EPOCH)))
    }

    pub(crate) fn times(&mut self, ino: Ino) -> &mut Times {
        &mut self.tracked(ino).times
    }

    /// Returns the number of links to a file that programs know.
    pub(crate) fn links(&mut self, stat: &libc::stat) -> libc::nlink_t {
        let ino = self.ino(stat);
        stat.st_nlink.saturating_sub(self.tracked(ino).is_kept.into())
    }

    fn touch(&mut self, ino: Ino, now: u64) {
        self.sharing.touch(ino);
        let times = self.times(ino);
        (times.modified, times.changed) = (now.into(), now.into());
    }

    fn next_seq(&mut self) -> Seq {
        self.seq += 1;
        self.seq
    }

    /// Logs that `range` of a file is about to be written. `reader` is the file, and `size` its current size.
    pub(crate) fn before_write(
        &mut self,
        (ino, reader): (Ino, &File),
        size: u64,
        range: Range<u64>,
        now: u64,
    ) -> Result<()> {
        let seq = self.next_seq();
        self.touch(ino, now);
        self.unchecked += (range.end - range.start).max(content::PAGE);
        if ino.is_shared() {
            return Ok(());
        }

        let tracked = self.tracked(ino);
        if range.start < size && tracked.shadow.is_none() {
            let mut old = vec![0; (range.end.min(size) - range.start) as usize];
            reader.read_exact_at(&mut old, range.start)?;
            tracked.changes.overwrite(seq, range.start, &old);
        }
        if range.end > size {
            let written = range.end - range.start.max(size);
            tracked.changes.push(seq, Change::Grow { from: size, to: range.end, written });
        }
        Ok(())
    }

    /// Saves what a file loses if it gets the size `to`.
    pub(crate) fn before_resize(&mut self, ino: Ino, file: &File, to: u64) -> Result<Resize> {
        let before = stat(file)?;
        self.load(file, &before, true)?;
        if ino.is_shared() {
            return Ok(Resize { ino, to, change: None });
        }

        let from = before.st_size as u64;
        self.find_stores(ino, to.min(from)..from)?;
        let change = match to.cmp(&from) {
            Ordering::Less => Some(Change::Truncate { to, old: Content::read(&reader_of(file)?, to..from)? }),
            Ordering::Equal => None,
            Ordering::Greater => Some(Change::Grow { from, to, written: 0 }),
        };
        Ok(Resize { ino, to, change })
    }

    pub(crate) fn after_resize(&mut self, Resize { ino, to, change }: Resize, now: u64) {
        let seq = self.next_seq();
        self.touch(ino, now);
        let tracked = self.tracked(ino);
        change.into_iter().for_each(|change| tracked.changes.push(seq, change));
        tracked.shadow.iter_mut().for_each(|shadow| shadow.resize(to));
    }

    /// Notes that a file is mapped for writing.
    pub(crate) fn map(&mut self, ino: Ino, file: &File) -> Result<()> {
        if !self.mapped.contains_key(&ino) && !self.is_memory(ino) && !ino.is_shared() {
            let reader = reader_of(file)?;
            self.tracked(ino).shadow = Some(Content::read(&reader, 0..u64::MAX)?);
            self.mapped.insert(ino, reader);
        }
        Ok(())
    }

    /// Logs the changes in `range` of a file, if it has been mapped.
    fn find_stores(&mut self, ino: Ino, range: Range<u64>) -> Result<()> {
        if let Some(reader) = self.mapped.get(&ino) {
            let known =
                self.inodes.get(&ino).and_then(|tracked| tracked.shadow.as_ref()).map_or(0, Content::size);
            let (tail, new) =
                (Content::read(reader, known..u64::MAX)?, Content::read(reader, range.clone())?);
            let seq = self.next_seq();
            self.tracked(ino).compare(&tail, new, range, seq);
        }
        Ok(())
    }

    /// Begins a sync of `range` of a file or directory, or of everything. It covers the changes that were made by now.
    pub(crate) fn begin_sync(&mut self, ino: Option<Ino>, range: Range<u64>) -> Result<Sync> {
        for mapped in ino.map_or_else(|| self.mapped.keys().copied().collect(), |ino| vec![ino]) {
            self.find_stores(mapped, range.clone())?;
        }
        let last_name = ino.map_or(self.seq, |ino| self.journal.needed_by(ino).unwrap_or(0));
        Ok(Sync { ino, range, last_change: self.seq, last_name })
    }

    pub(crate) fn finish_sync(&mut self, sync: &Sync) {
        for tracked in self.covered_by(sync) {
            tracked.changes.sync(sync.last_change, sync.range.clone());
        }
        let committed = self.journal.commit(sync.last_name);
        self.forget_deleted(committed);
    }

    pub(crate) fn fail_sync(&mut self, sync: &Sync) {
        let is_of_one = sync.ino.is_some();
        for tracked in self.covered_by(sync).filter(|tracked| is_of_one || !tracked.changes.is_empty()) {
            tracked.changes.fail(sync.last_change);
            tracked.failed_syncs += 1;
        }
    }

    /// Returns how many failed syncs of a file a program that opens it now will not learn of.
    pub(crate) fn reported_syncs(&mut self, ino: Ino) -> u64 {
        self.tracked(ino).reported_syncs
    }

    /// Returns the number of failed syncs of a file. As in Linux, each open file reports them once.
    pub(crate) fn report_syncs(&mut self, ino: Ino) -> u64 {
        let tracked = self.tracked(ino);
        tracked.reported_syncs = tracked.failed_syncs;
        tracked.failed_syncs
    }

    pub(crate) fn is_memory(&self, ino: Ino) -> bool {
        self.inodes.get(&ino).is_some_and(|tracked| tracked.is_memory)
    }

    fn covered_by(&mut self, sync: &Sync) -> impl Iterator<Item = &mut Tracked> {
        let range = sync.ino.map_or(Ino(0)..=Ino(u64::MAX), |ino| ino..=ino);
        self.home_of(*range.start()).inodes.range_mut(range).map(|(_, tracked)| tracked)
    }
}

impl Tracked {
    fn new(times: Times) -> Tracked {
        Tracked { times, ..Tracked::default() }
    }

    /// Logs how `range` of a file differs from its shadow. Appended bytes, which are in `tail`, are logged already.
    fn compare(&mut self, tail: &Content, new: Content, range: Range<u64>, seq: Seq) {
        let Some(shadow) = &mut self.shadow else { return };
        if tail.size() > shadow.size() {
            shadow.restore_tail(tail);
        }
        for (offset, old) in shadow.update(new, range) {
            self.changes.overwrite(seq, offset, &old);
        }
    }
}

/// Opens a file of the volume for reading, even if its permissions forbid that.
pub(crate) fn reader_of(file: &File) -> Result<File> {
    reader_at(&path_of(file))
}

fn reader_at(path: &Path) -> Result<File> {
    if let Ok(reader) = File::open(path) {
        return Ok(reader);
    }
    let permissions = path.metadata()?.permissions();
    fs::set_permissions(path, Permissions::from_mode(0o400))?;
    let reader = File::open(path);
    fs::set_permissions(path, permissions)?;
    Ok(reader?)
}
