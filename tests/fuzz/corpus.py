"""The kept inputs of a fuzzer: one archive, tests/fuzz/corpus/NAME.tar.xz."""
import io
import pathlib
import tarfile

FOLDER = pathlib.Path(__file__).resolve().parent / "corpus"


def archive(name):
    return FOLDER / f"{name}.tar.xz"


def unpack(name, folder):
    if not archive(name).exists():
        return
    with tarfile.open(archive(name)) as packed:
        for number, member in enumerate(packed):
            pathlib.Path(folder, str(number)).write_bytes(packed.extractfile(member).read())


def pack(name, folder):
    """Returns the number of inputs. They are sorted and numbered: that packs far better than names made of hashes."""
    inputs = sorted(path.read_bytes() for path in pathlib.Path(folder).iterdir())
    with tarfile.open(archive(name), "w:xz") as packed:
        for number, data in enumerate(inputs):
            member = tarfile.TarInfo(str(number))
            member.size = len(data)
            packed.addfile(member, io.BytesIO(data))
    return len(inputs)
