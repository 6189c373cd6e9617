"""Saves the scenes of blender_test.go into the current folder: blender --background --python scenes.py"""
import math, os, shutil, struct, wave
import bpy

HERE = os.getcwd()


def begin():
    """Returns a tiny scene with a cube that turns."""
    bpy.ops.wm.read_factory_settings()
    scene, cube = bpy.context.scene, bpy.data.objects["Cube"]
    scene.render.engine, scene.cycles.samples, scene.cycles.use_denoising, scene.cycles.use_animated_seed = "CYCLES", 2, False, True
    scene.render.resolution_x = scene.render.resolution_y = 32
    scene.frame_start, scene.frame_end = 1, 4
    for frame in (1, 30):
        cube.rotation_euler.z = frame / 5
        cube.keyframe_insert("rotation_euler", frame=frame)
    return scene, cube


def save(name):
    os.makedirs(os.path.dirname(os.path.join(HERE, name)), exist_ok=True)
    bpy.context.preferences.filepaths.save_version = 0
    bpy.ops.wm.save_as_mainfile(filepath=os.path.join(HERE, name), relative_remap=False)


def picture(name, colour):
    image = bpy.data.images.new(name, 4, 4)
    image.generated_color, image.file_format, image.filepath_raw = colour, "PNG", os.path.join(HERE, name)
    image.save()


def paint(path):
    """Gives the cube a texture, and returns its node."""
    tree = bpy.data.materials["Material"].node_tree
    node = tree.nodes.new("ShaderNodeTexImage")
    node.image = bpy.data.images.new("texture", 1, 1)
    node.image.source, node.image.filepath = "FILE", path
    tree.links.new(node.outputs[0], tree.nodes["Principled BSDF"].inputs[0])
    return node


def second_camera(scene):
    camera = bpy.data.objects.new("Top view", bpy.data.cameras.new("Top view"))
    camera.location.z = 9
    scene.collection.objects.link(camera)
    return camera


# A range, a step, a name, a cut to another camera, motion blur, a second scene, and a missing picture that nothing shows.
scene, cube = begin()
scene.frame_start, scene.frame_end, scene.frame_step = 3, 17, 2
scene.render.filepath, scene.render.use_motion_blur = "//out/shot_###", True
scene.timeline_markers.new("a", frame=1).camera = scene.camera
scene.timeline_markers.new("b", frame=10).camera = second_camera(scene)
unused = bpy.data.images.new("unused", 1, 1)
unused.source, unused.filepath, unused.use_fake_user = "FILE", "//gone.png", True
other = scene.copy()
other.use_fake_user = True
other.name, other.frame_start, other.frame_end, other.render.resolution_x = "Other", 20, 22, 24
save("plain.blend")
shutil.copy("plain.blend", """-it's "a" #1 $HOME {x} é*.blend""")
with open("plain.blend", "rb") as file:
    data = file.read()
for name, content in {"cut.blend": data[:len(data) // 3], "text.blend": b"no scene\n", "newer.blend": data[:9] + b"909" + data[12:]}.items():
    with open(name, "wb") as file:
        file.write(content)

scene, cube = begin()
scene.render.image_settings.file_format, scene.use_nodes = "JPEG", True
node = scene.node_tree.nodes.new("CompositorNodeOutputFile")
node.name, node.base_path, node.format.file_format = "passes", "//direct/passes", "PNG"
scene.node_tree.links.new(scene.node_tree.nodes["Render Layers"].outputs["Alpha"], node.inputs[0])
save("passes.blend")

# A project whose scene has a texture and a library in other folders.
scene, cube = begin()
os.makedirs("project/textures")
picture("project/textures/green.png", (0, 1, 0, 1))
bpy.ops.mesh.primitive_monkey_add(location=(2, 0, 1))
save("project/lib/monkey.blend")
scene, cube = begin()
save("project/shots/a.blend")
with bpy.data.libraries.load(os.path.join(HERE, "project/lib/monkey.blend"), link=True, relative=True) as (_, wanted):
    wanted.objects = ["Suzanne"]
scene.collection.objects.link(wanted.objects[0])
paint("//../textures/green.png")
save("project/shots/a.blend")

shutil.copytree("project", "renamed")
shutil.copy("plain.blend", "renamed/lib/monkey.blend")

scene, cube = begin()
paint("/nowhere/green.png")
save("absolute.blend")

scene, cube = begin()
paint("//text.png")
save("damaged/a.blend")
shutil.copy("text.blend", "damaged/text.png")

scene, cube = begin()
os.makedirs("sequence")
for number in (11, 12, 13):
    picture("sequence/v2_%03d.png" % number, (number % 2, number % 3 / 2, 1, 1))
node = paint("//v2_011.png")
node.image.source, node.image_user.frame_duration, node.image_user.frame_offset = "SEQUENCE", 4, 10
save("sequence/a.blend")

scene, cube = begin()
cube.animation_data_clear()
cube.location.z, scene.frame_end = 2, 8
cloth = cube.modifiers.new("Cloth", "CLOTH")
cloth.point_cache.frame_end = 8
save("unbaked.blend")
save("cloth/a.blend")
cloth.point_cache.use_disk_cache = True
bpy.ops.ptcache.bake_all()
save("cloth/a.blend")

scene, cube = begin()
cube.driver_add("location", 2).driver.expression = "len(bpy.data.cameras) * frame / 4"
save("driver.blend")
cube.animation_data.drivers[0].driver.expression = "no_such_function(frame)"
save("bad-driver.blend")

scene, cube = begin()
script = bpy.data.texts.new("rig.py")
script.write("import bpy\nbpy.app.handlers.frame_change_pre.append(lambda scene, _: 1 / (scene.frame_current - 3))\n")
script.use_module = True
save("error.blend")

scene, cube = begin()
bpy.data.objects.remove(scene.camera)
save("blind.blend")

scene, cube = begin()
bpy.utils.register_class(type("Other", (bpy.types.RenderEngine,), {"bl_idname": "OTHER", "bl_label": "Other"}))
scene.render.engine = "OTHER"
save("engine.blend")

scene, cube = begin()
with wave.open("tone.wav", "wb") as sound:
    sound.setparams((1, 2, 8000, 0, "NONE", ""))
    sound.writeframes(b"".join(struct.pack("<h", int(9000 * math.sin(i * i / 9000))) for i in range(8000)))
scene.sequence_editor_create().sequences.new_sound("tone", os.path.join(HERE, "tone.wav"), 1, 1).sound.pack()
scene.frame_start, scene.frame_end = 3, 10
for frame in (1, 10):
    scene.view_settings.exposure = frame / 5
    scene.keyframe_insert("view_settings.exposure", frame=frame)
scene.render.image_settings.file_format = "FFMPEG"
scene.render.ffmpeg.format, scene.render.ffmpeg.codec, scene.render.ffmpeg.audio_codec = "MKV", "FFV1", "FLAC"
save("video.blend")
